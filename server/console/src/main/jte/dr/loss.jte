@import io.holdfast.standard.Permission
@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.node.api.Sizes
@param ConsoleRequest visit
@param DrPage model
!{var ledger = model.ledger().value();}
@template.dr.unknown(model.ledger())
@if(ledger != null)
  !{var lost = String.valueOf(ledger.epoch()).endsWith("local") ? "DR" : "local"; var rows = PagedRows.of(visit, "loss", ledger.entries());}
  <section class="block" aria-labelledby="ledger">
    <header><h2 id="ledger">${ledger.complete() ? "What came back with " + lost : "What may be lost"}</h2>@template.kit.cli("holdfast loss-ledger")</header>
    @if(ledger.epoch() == null)<p>Nothing: no site has ever taken over without the other.</p>
    @elseif(!ledger.complete())
      <p class="gap">${rows.total() == 0 ? "No backup is known to be missing. But nobody" : "These jobs are incomplete here. And nobody"} here knows what ${lost} did after the last contact${ledger.unknownSince() == null ? "" : ", at " + PageFormat.timestamp(ledger.unknownSince())}.
        <span class="soft">It comes back with the site, if its disks have survived.</span></p>
    @elseif(rows.total() == 0)<p>No backup is known to be lost: ${lost} came back with none that the other site lacked.</p>@endif
    @if(rows.total() > 0)
      <table>
        <thead><tr><th>Client</th><th class="p2">Started</th><th class="num p2">Size</th><th>Outcome</th></tr></thead>
        <tbody>@for(var entry : rows.rows())
          !{var fate = DrPage.outcomeBadge(entry);}
          <tr><td><a href="${PageLinks.clientPage(entry.clientName())}">${entry.clientName()}</a>@if(!fate.tone().equals("good"))<small>${PageText.of(entry.note())}</small>@endif</td>
            <td class="nowrap p2">@if(entry.started().micros() > 0)@template.kit.time(visit, entry.started())@else–@endif</td>
            <td class="num p2">${entry.sizeBytes() == 0 ? "–" : Sizes.of(entry.sizeBytes())}</td>
            <td>@template.kit.badge(fate.tone(), fate.text())@if(fate.tone().equals("good") && entry.piece() != null && visit.rights().may(Permission.RESTORE)) <a href="${PageLinks.to("/restore", "piece", entry.piece())}">Restore<span class="sr"> ${entry.clientName()}</span></a>@endif</td></tr>
        @endfor</tbody>
      </table>
      @template.dr.more(rows)
    @endif
    @template.dr.suspended(visit)
  </section>
@endif
