@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.admin.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param SettingsPage model
!{var status = visit.status(); var takeover = SettingsPage.autoFailoverMode(status);}
!{var admin = visit.rights().may(Permission.ADMINISTER); var moves = visit.rights().may(Permission.MOVE);}
@template.kit.page(visit = visit, title = "Settings", content = @`
<div class="head"><div id="head" data-live><h1>${SettingsPage.title(status)}</h1><p>These settings apply to the whole cluster.</p></div></div>
@template.kit.error(model.error())
<div class="cols">
  <section class="block"><header><h2>Ack policy</h2>@template.kit.cli(PageLinks.command("ack-policy", status.ackPolicy()))</header>
    @if(!status.ackPolicyBinds())<div class="notice warn">@template.kit.i("warn")<div>The other site is lost, so nothing is refused until both are in sync again.</div></div>@endif
    <form class="stack" method="post" action="/settings">@template.kit.csrf(visit)
      <fieldset class="stack tight" disabled="${!admin}"><legend>When the other site does not answer</legend>
        @template.admin.choice("policy", "availability", status.ackPolicy(), "Continue", "Availability: changes and backups are made, and marked as at one site only.")
        @template.admin.choice("policy", "protection", status.ackPolicy(), "Refuse", "Protection: no change is made, and no backup whose policy needs the other site. A takeover is never refused.")
      </fieldset>
      @if(admin)
        <div class="field"><label for="ack-reason">Reason, for the audit log</label><input id="ack-reason" name="reason" maxlength="300" value="${visit.field("reason")}"></div>
        <div><button class="btn">Save the ack policy</button></div>
      @endif
    </form>
  </section>
  <section class="block"><header><h2>Automatic failover</h2>
    @if(status.autoFailover() != null)@template.kit.cli(takeover.equals("off") ? "holdfast auto-failover off" : PageLinks.command("auto-failover", "on", "--requires", takeover))@endif</header>
    @if(status.autoFailover() == null)
      <p><b>Off: there is no witness.</b> Two sites alone cannot tell a lost site from a broken WAN link, so a person decides. With a small node at a third place, DR can take over automatically.</p>
      @if(admin)!{var lacks = status.replication().equals("NONE") ? "dr" : "witness";}
        <div class="row space"><a class="btn" href="${PageLinks.to("/do/site/add", "0", lacks, "back", "/settings")}">${lacks.equals("dr") ? "Add a DR site first…" : "Add a witness…"}</a></div>@endif
    @else
      <form class="stack" method="post" action="/settings">@template.kit.csrf(visit)
        <fieldset class="stack tight" disabled="${!moves}"><legend>When DR and the witness have lost the active site</legend>
          @template.admin.choice("when", "metadata", takeover, "Take over", "Backups whose data had not arrived stay behind until that site returns.")
          @template.admin.choice("when", "protected-backups", takeover, "Take over if no backup stays behind", "Otherwise a person decides.")
          @template.admin.choice("when", "off", takeover, "Wait for a person", "For maintenance and upgrades, too.")
        </fieldset>
        @if(moves)
          <div class="field"><label for="auto-reason">Reason, for the audit log</label><input id="auto-reason" name="reason" maxlength="300" value="${visit.field("reason")}"></div>
          <div><button class="btn">Save automatic failover</button></div>
        @endif
      </form>
    @endif
  </section>
  <section class="block" id="eyes" data-live><header><h2>Two-person approval</h2><a href="/approvals">Approvals</a></header>
    <p>@if(model.twoPersonApproval())<b>On.</b> Changes that destroy data or protection wait for a second person.@else<b>Off.</b> One person alone can delete backups or weaken their protection.@endif</p>
    @if(admin)<div class="row space"><a class="btn" href="${PageLinks.to(model.twoPersonApproval() ? "/do/approval/off" : "/do/approval/on", "back", "/settings")}">${model.twoPersonApproval() ? "Turn off approval…" : "Turn on approval…"}</a></div>@endif
  </section>
  <section class="block" id="contacts" data-live><header><h2>Whom to call</h2>@template.kit.cli("holdfast contact list")</header>
    @if(model.contacts().isEmpty())<p><b>No contacts yet.</b> Before a takeover, the page says whom to ask whether the site is really lost.</p>@else
      <ul class="steps">
        @for(var one : model.contacts())
          <li>@template.kit.i("user")<div><b>${one.name()}</b><p class="soft">${one.info().get("phone")}${one.info().containsKey("site") ? ", at " + one.info().get("site") : ""}</p></div>
            @if(CommandRunner.canRun(visit, "contact set"))<div><a class="btn quiet" href="${PageLinks.to("/do/contact/set", "0", one.name(), "back", "/settings")}">Change…</a><a class="btn quiet" href="${PageLinks.to("/do/contact/remove", "0", one.name(), "back", "/settings")}">Remove…</a></div>@endif</li>
        @endfor
      </ul>
    @endif
    @if(CommandRunner.canRun(visit, "contact add"))<div class="row space"><a class="btn" href="${PageLinks.to("/do/contact/add", "back", "/settings")}">Add a phone number…</a></div>@endif
  </section>
</div>
`)
