@import io.holdfast.web.page.PageText
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.admin.*
@param ConsoleRequest visit
@param AuditLogPage model
!{var asked = model.filters(); var found = model.results();}
@template.kit.page(visit = visit, title = "Audit log", content = @`
<div class="head">
  <div id="head" data-live><h1>${model.title()}</h1><p>Who did what, from where, with what result. Each entry is chained to the one before.</p></div>
  <div class="row">@template.kit.cli(asked.command())
    <a class="btn" href="${PageLinks.to("/do/audit/export", "back", "/audit")}">@template.kit.i("download")Export…</a>
    <form method="post" action="/audit/proof">@template.kit.csrf(visit)<button class="btn primary">@template.kit.i("seal")Verify every copy</button></form>
  </div>
</div>
<form class="filters" role="search" action="/audit">
  <div class="search">@template.kit.i("search")<input type="search" name="text" value="${asked.text()}" placeholder="Client, action, address" aria-label="Client, action or address"></div>
  <input class="auto" name="who" size="12" value="${asked.who()}" placeholder="User" aria-label="User">
  <select class="auto" name="result" aria-label="Result"><option value="">Every result</option>
    @for(var result : io.holdfast.standard.Deed.Result.values())<option selected="${result.word().equals(asked.result())}">${result.word()}</option>@endfor
  </select>
  <select class="auto" name="days" aria-label="Period"><option value="">Any time</option>
    @for(var days : java.util.List.of("1", "7", "30", "365"))<option value="${days}" selected="${days.equals(asked.days())}">Last ${days.equals("1") ? "24 hours" : days + " days"}</option>@endfor
  </select>
  <button class="btn">Show</button>
  @if(!asked.isEmpty())<a class="btn quiet" href="/audit">All entries</a>@endif
</form>
<div id="list" data-live>
  @for(var problem : found.problems())<div class="notice warn">@template.kit.i("warn")<div>${problem}.</div></div>@endfor
  @if(!found.noted().isEmpty())<div class="notice">@template.kit.i("clock")<div>Entries without a number are queued on node ${found.node()}. They are added once there is a leader; summaries within five minutes.</div></div>@endif
  @if(model.rows().isEmpty())
    <div class="empty">@template.kit.i("search")<h2>${asked.isEmpty() ? "No entries yet" : "No entry matches"}</h2>
      <p>@if(asked.isEmpty())Every change, restore and log-in will appear here.@elseif(found.next() != null)None back to entry ${PageFormat.count(found.next())}. Older ones were not searched yet.@else Choose a longer period, or remove a filter.@endif</p></div>
  @else
    <table>
      <thead><tr><th class="p3">No.</th><th>Who</th><th>What</th><th class="p2">From</th><th>Result</th></tr></thead>
      <tbody>
      @for(var entry : model.rows())
        <tr><td class="p3 soft">${entry.number() == 0 ? "–" : Long.toString(entry.number())}</td>
          <td><a href="${PageLinks.to("/audit", "who", entry.who())}">${entry.who().isEmpty() ? "(nobody)" : entry.who()}</a><small class="nowrap">@template.kit.time(visit, entry.time())</small></td>
          <td class="anywhere">${entry.action()} <b>${entry.subject()}</b><small>${PageText.of(entry.remarks())}</small></td>
          <td class="p2">${entry.where()}<small class="nowrap">${entry.node().isEmpty() ? "the cluster" : "at node " + entry.node()}</small></td>
          <td>@if(entry.result().equals("done"))<span class="state soft">@template.kit.i("check")done</span>@else@template.kit.badge(AuditLogPage.badgeTone(entry), entry.result())@endif</td></tr>
      @endfor
      </tbody>
    </table>
  @endif
  @if(found.next() != null)<div class="row space"><a class="btn" href="${asked.linkBefore(found.next())}">Older entries</a></div>@endif
</div>
`)
