@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param DrPage model
!{var report = model.report().value(); var sites = model.sites();}
@if(!model.isSwitchingSites())@template.dr.unknown(model.report())@endif
@if(report != null && !model.isSwitchingSites() && (report.needsSignature() || !report.settings().isEmpty() || !report.corrupt().isEmpty() || !report.allNotes().isEmpty()))
  !{var lost = "dr".equals(report.site()) ? "DR" : "local"; var rows = PagedRows.of(visit, "report", report.settings());}
  <section class="block" aria-labelledby="changes">
    <header><h2 id="changes">What was changed at ${lost} alone</h2>
      @if(!report.needsSignature() && report.signature() != null)<span class="soft">signed by ${report.signature().who()}, ${PageFormat.date(report.signature().at())}</span>@endif
      @template.kit.cli("holdfast reconcile")</header>
    @if(!report.corrupt().isEmpty())
      <div class="notice bad">@template.kit.i("cross")<div>The sites have different backups of the same job: ${FailoverChecklists.summarizeNames(report.corrupt().stream().map(c -> c.clientName()).toList())}. <a href="/storage#verify">Verify the stores.</a></div></div>
    @endif
    @for(var note : report.allNotes())<p>${PageText.of(note)}</p>@endfor
    @if(rows.total() > 0)
      <table>
        <thead><tr><th>Setting</th><th>Change</th><th class="num">Here</th></tr></thead>
        <tbody>@for(var setting : rows.rows())
          <tr><td><b>${setting.resource()}</b><small>${setting.type()}</small></td>
            <td>${PageText.of(setting.detail())}
              @if(!setting.classification().equals("IDENTICAL"))@for(var field : setting.differences())
                @if(!field.theirs().isEmpty() || setting.ours() != null)<small>${field.name()}: <b>${PageText.of(field.theirs())}</b>@if(setting.ours() != null) at ${lost}, <b>${PageText.of(field.ours())}</b> now@endif</small>@endif
              @endfor@endif</td>
            <td class="num">
              @if(setting.classification().equals("IDENTICAL"))@template.kit.badge("good", "the same")
              @elseif(setting.classification().equals("OBSOLETE"))@template.kit.badge("", "out of date")
              @elseif(visit.rights().may(Permission.ADMINISTER) || visit.rights().may(Permission.MOVE) && setting.type().matches("replication|contact"))
                !{var verb = setting.theirs() == null ? "Delete here" : setting.ours() == null ? "Add here" : "Change here";}
                <form method="post" action="/dr/report/${setting.item().toString()}/${setting.ours() == null ? 0L : setting.ours().version()}">@template.kit.csrf(visit)
                  <button class="btn ${setting.theirs() == null ? "danger" : ""}" aria-label="${verb}: ${setting.type()} ${setting.resource()}">${verb}</button></form>
              @else @template.kit.badge("warn", "for an administrator")@endif</td></tr>
        @endfor</tbody>
      </table>
      @template.dr.more(rows)
    @endif
    @if(sites.phase() == SiteStatusSummary.Phase.AWAITING_SIGN_OFF && visit.rights().may(Permission.MOVE))
      <form class="confirm space" method="post" action="/dr/sign">
        <p>Signing confirms your review. Changes not applied do not take effect here; the report is kept.</p>
        @template.dr.confirm(visit, sites.view().name(), "Sign the report", "holdfast reconcile sign")
      </form>
    @endif
  </section>
@endif
