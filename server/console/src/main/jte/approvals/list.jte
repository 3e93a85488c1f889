@import io.holdfast.node.console.*
@import io.holdfast.node.console.approvals.*
@param ConsoleRequest visit
@param ApprovalQueuePage model
!{var all = model.approvals();}
@template.kit.page(visit = visit, title = "Approvals", content = @`
<div class="head" id="head" data-live>
  <div>
    <h1>${model.title()}</h1>
    <p>${all.on() ? "Two-person approval is on for changes that destroy data or protection." : "Two-person approval is off. When on, changes that destroy data or protection need two people."} A takeover never waits.</p>
  </div>
  @if(!all.on() && all.waiting().isEmpty() && model.rights().isAdministrator())<a class="btn primary" href="/do/approval/on?back=/approvals">Turn on approval …</a>@endif
</div>
<section class="block" id="waiting" data-live aria-labelledby="waiting-title">
  <header><h2 id="waiting-title">Waiting</h2><span class="soft">as node ${visit.nodeInfo().node()} knows them</span></header>
  @if(all.waiting().isEmpty())
    <div class="empty">@template.kit.i("check")<h3>No pending requests</h3><p>With two-person approval, an expiry, a shorter retention or the release of a hold waits here, and triggers an alert.</p></div>
  @else
    @template.approvals.rows(visit, all.waiting())
  @endif
  <div class="space">@template.kit.cli("holdfast approval list")</div>
</section>
<section class="block" id="people" data-live aria-labelledby="people-title">
  <header><h2 id="people-title">Approvers</h2><span class="soft">new accounts and tokens cannot approve</span></header>
  @if(all.on())
    <p>Two of these must agree: <b>${all.people().isEmpty() ? "nobody is left" : String.join(", ", all.people())}</b>. The requester counts as one, if on this list.</p>
    @if(!model.warning().isEmpty())<div class="notice warn space">@template.kit.i("warn")<div>${model.warning()}</div></div>@endif
    <div class="row space">
      @if(model.canBecomeApprover())<a class="btn" href="/do/approval/join?back=/approvals">${all.people().contains(model.name()) ? "Register my new key" : "Become an approver"} …</a>@endif
      @if(model.rights().isAdministrator())<a class="btn danger" href="/do/approval/off?back=/approvals">Ask to switch off …</a>@endif
    </div>
  @else
    <p>The administrator who turns approval on, and the administrator or security officer who approves that, are the first two.</p>
  @endif
</section>
<section class="block" id="ended" data-live aria-labelledby="ended-title">
  <header><h2 id="ended-title">Closed</h2><span class="soft">older ones are in the audit log</span></header>
  @if(model.closedRequests().isEmpty())<p class="soft">None yet.</p>@else @template.approvals.rows(visit, model.closedRequests())@endif
</section>
`)
