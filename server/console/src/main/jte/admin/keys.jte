@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.admin.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param KeysPage model
!{var admin = visit.rights().may(Permission.ADMINISTER);}
!{var keys = ListSlice.of(java.util.List.copyOf(model.clientCountsByKey().keySet()), visit.field("keys"));}
!{var invitations = ListSlice.of(model.invitations(), visit.field("invitations"));}
!{var certificates = ListSlice.of(model.certificates(), visit.field("certificates"));}
!{var revocations = ListSlice.of(model.revocations(), visit.field("revocations"));}
@template.kit.page(visit = visit, title = "Keys", content = @`
<div class="head">
  <div id="head" data-live><h1>${model.title()}</h1><p>Agent certificates renew automatically. All others need the passphrase; you are warned a month ahead.</p></div>
  <div class="row">@template.kit.cli("holdfast certificates")
    @if(admin)<a class="btn" href="${PageLinks.to("/do/certificates/renew", "back", "/keys")}">Renew certificates…</a>@endif</div>
</div>
<div class="cols">
  <section class="block" id="keys" data-live><header><h2>Keys</h2>@template.kit.cli("holdfast key list")</header>
    <p class="soft gap">Clients with the same key share deduplicated data. The passphrase opens the keys; check it before you need it.</p>
    @if(keys.total() > 0)
      <table>
        <thead><tr><th>Key</th><th class="num">Clients</th></tr></thead>
        <tbody>
        @for(var key : keys.rows())
          <tr><td class="anywhere"><b>${key}</b> @if(admin && model.isRemovable(key))<a class="btn quiet" href="${PageLinks.to("/do/key/remove", "0", key, "back", "/keys")}">Remove…</a>@endif</td><td class="num">${PageFormat.count(model.clientCountsByKey().getOrDefault(key, 0))}</td></tr>
        @endfor
        </tbody>
      </table>
      @template.admin.more(visit, keys, "keys")
    @endif
    @if(admin)<div class="row space"><a class="btn" href="${PageLinks.to("/do/key/check", "back", "/keys")}">Check the passphrase…</a><a class="btn" href="${PageLinks.to("/do/key/passwd", "back", "/keys")}">Change the passphrase…</a><a class="btn quiet" href="${PageLinks.to("/do/key/add", "back", "/keys")}">Add a key…</a></div>@endif
  </section>
  <section class="block" id="invitations" data-live><header><h2>Invitations</h2>@template.kit.cli("holdfast invitation list")</header>
    @if(invitations.total() == 0)<p class="soft">${admin ? "No open invitations." : "None that you may see."} Join commands are listed here until they are used.</p>@else
      <table>
        <thead><tr><th>For</th><th>Until</th><th><span class="sr">Actions</span></th></tr></thead>
        <tbody>
        @for(var one : invitations.rows())
          <tr><td class="anywhere"><b>${one.name()}</b><small>by ${one.invitedBy()}; ${KeysPage.stateLabel(one, visit.now())}</small></td><td>@template.kit.time(visit, KeysPage.expiry(one))</td>
            <td class="num">@if(CommandRunner.canRun(visit, "invitation withdraw"))<a class="btn quiet" href="${PageLinks.to("/do/invitation/withdraw", "0", one.name(), "back", "/keys")}">Withdraw…</a>@endif</td></tr>
        @endfor
        </tbody>
      </table>
      @template.admin.more(visit, invitations, "invitations")
    @endif
  </section>
</div>
<section class="block" id="certificates" data-live><header><h2>Certificates</h2><span class="soft">those of users and tokens are listed under Access</span></header>
  <table>
    <thead><tr><th>Of</th><th class="p3">Identity</th><th class="p2">Seen by</th><th>Until</th></tr></thead>
    <tbody>
    @for(var one : certificates.rows())
      <tr><td class="anywhere">${one.name()}<small class="warn">${one.problem()}</small></td><td class="p3 mono soft">${one.identity()}</td><td class="p2">${one.holder()}</td>
        <td>@if(one.until() == null)@template.kit.badge("warn", "unknown")@else@template.kit.time(visit, one.until())@endif @if(one.endsSoon())@template.kit.badge("bad", "renew it")@endif</td></tr>
    @endfor
    </tbody>
  </table>
  @template.admin.more(visit, certificates, "certificates")
</section>
<div id="revocations" data-live>
  @if(revocations.total() > 0)
    <section class="block"><header><h2>Revoked</h2></header>
      <ol class="timeline">@for(var one : revocations.rows())<li>${one.name()}<p class="note">by ${one.who()}${one.reason().isEmpty() ? "" : ": " + one.reason()}</p></li>@endfor</ol>
      @template.admin.more(visit, revocations, "revocations")
    </section>
  @endif
</div>
`)
