@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.approvals.*
@param ConsoleRequest visit
@param ApprovalRequestPage model
!{var request = model.request();}
!{var id = request.id().toString();}
@template.kit.page(visit = visit, title = "Request of " + request.by(), content = @`
<div class="head" id="head" data-live="${model.error() == null}">
  <div>
    <p class="crumb"><a href="/approvals">Approvals</a></p>
    <h1>${request.by()} ${model.isPending() ? "asks" : "asked"} to ${PageText.of(request.what())}</h1>
    <p>@template.kit.badge(ApprovalRequestPage.badgeTone(request), ApprovalRequestPage.stateLabel(request)) Requested @template.kit.time(visit, request.asked())@if(!request.reason().isEmpty()): “${request.reason()}”@endif.
      @if(model.isPending())It expires @template.kit.time(visit, request.until()).@else ${request.outcome()}.@endif</p>
  </div>
</div>
@template.kit.error(model.error())
<section class="block" aria-labelledby="harm">
  <header><h2 id="harm">What it means</h2><span class="soft">${request.signed().isEmpty() ? "no approver has signed" : "signed by " + String.join(", ", request.signed())}</span></header>
  <ul class="steps">@for(var line : request.harm())<li>@template.kit.i("warn")<span>${PageText.of(line)}</span></li>@endfor</ul>
  @if(!request.details().isEmpty())<pre class="log space" tabindex="0" role="group" aria-label="All changes">${String.join("\n", request.details())}</pre>@endif
</section>
@if(model.isPending())
  <div class="cols" id="verdict" data-live="${model.error() == null}">
    <section class="block" aria-labelledby="yes">
      <header><h2 id="yes">Approve</h2></header>
      @if(request.hindrance() != null)
        <p>${request.hindrance()}.</p>
      @else
        <form class="confirm" method="post" action="/approvals/${id}/approve">
          @template.kit.csrf(visit)
          <label for="cluster">Type the name of the cluster: <b>${visit.status().name()}</b></label>
          <div class="row"><input id="cluster" name="cluster" data-expect="${visit.status().name()}" autocomplete="off" autocapitalize="off" spellcheck="false">
            <button class="btn">${request.signed().isEmpty() ? "Approve" : "Approve and carry out"}</button></div>
        </form>
      @endif
      <div class="space">@template.kit.cli(PageLinks.command("approval", "approve", id))</div>
    </section>
    <section class="block" aria-labelledby="no">
      <header><h2 id="no">Reject</h2></header>
      <form class="confirm" method="post" action="/approvals/${id}/reject">
        @template.kit.csrf(visit)
        <label for="reason">Reason, shown to approvers and in the audit log</label>
        <div class="row"><input id="reason" name="reason" maxlength="300" autocomplete="off">
          <button class="btn">${request.by().equals(visit.userName()) ? "Withdraw" : "Reject"}</button></div>
      </form>
      <div class="space">@template.kit.cli(PageLinks.command("approval", "reject", id))</div>
    </section>
  </div>
@endif
`)
