@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.actions.CommandForm
@import io.holdfast.node.console.backups.*
@import io.holdfast.web.model.JobLabels
@import io.holdfast.web.model.DailyStatusChart
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param ClientsPage model
!{var query = model.filters(); var rows = model.rows(); var month = model.history().total();}
!{var mayBackUp = visit.rights().maySomewhere(Permission.BACK_UP); var mayChange = visit.rights().maySomewhere(Permission.CLIENTS);}
!{var selects = (mayBackUp || mayChange) && !rows.isEmpty();}
@template.kit.page(visit = visit, title = "Clients", content = @`
<div class="head" id="head" data-live>
  <div><h1>${model.title()}</h1>
    @if(month.due() > 0)<p>${PageFormat.count(month.good())} of ${PageFormat.count(month.due(), "backup")} of the last 30 days were successful: ${month.percent()}. The worst clients come first.</p>@endif</div>
  <div class="row">@template.kit.cli(PageLinks.command("history"))
    @if(mayChange)<a class="btn primary" href="/start/client">@template.kit.i("plus")Add a client</a>@endif</div>
</div>
<form class="filters" role="search" action="/clients">
  <div class="search">@template.kit.i("search")<input type="search" name="q" value="${query.text("q")}" placeholder="Name, address, owner, group" aria-label="Name, address, owner or group"></div>
  <input type="hidden" name="show" value="${query.text("show")}">
  <span class="seg" role="group" aria-label="Show" id="show" data-live>
    @template.backups.choice(query, "show", "", "All " + PageFormat.count(model.matchingClients("").size()))
    @template.backups.choice(query, "show", "critical", "Critical " + PageFormat.count(model.matchingClients("critical").size()))
    @template.backups.choice(query, "show", "attention", "Need attention " + PageFormat.count(model.matchingClients("attention").size()))
    @template.backups.choice(query, "show", "unprotected", (model.hasTwoSites() ? "Not at both sites " : "No backup ") + PageFormat.count(model.matchingClients("unprotected").size()))
  </span>
  <span class="legend p3 end">
    <span><svg aria-hidden="true" viewBox="0 0 9 9"><rect class="f-good" x="2" width="5" height="9"/></svg>copied to both sites</span>
    <span><svg aria-hidden="true" viewBox="0 0 9 9"><rect class="f-warn" x="2" y="3" width="5" height="6"/></svg>one site</span>
    <span><svg aria-hidden="true" viewBox="0 0 9 9"><rect class="f-bad" x="2" y="6" width="5" height="3"/></svg>failed</span>
    <span><svg aria-hidden="true" viewBox="0 0 9 9"><rect class="s-bad" x="2.5" y="5.5" width="4" height="3"/></svg>missed</span></span>
</form>
@if(selects)
  <form class="filters" id="selection" method="post" action="/clients" aria-label="Selected clients">@template.kit.csrf(visit)
    <input type="hidden" name="q" value="${query.text("q")}"><input type="hidden" name="show" value="${query.text("show")}">
    <label><input type="checkbox" name="all" value="true"> Select all <span id="matching" data-live>${PageFormat.count(model.matchingClients(query.text("show")).size())}</span></label>
    @if(mayBackUp)<button class="btn" name="action" value="${BulkAction.BACK_UP.name()}" data-needs-selection>@template.kit.i("play")Back up…</button>@endif
    @if(mayChange)
      <button class="btn" name="action" value="${BulkAction.RETIRE.name()}" data-needs-selection>Retire…</button>
      <button class="btn" name="action" value="${BulkAction.RESUME.name()}" data-needs-selection>Resume…</button>
      <span class="row"><select name="group" aria-label="Group to move to"><option value="">Choose a group</option>
        @for(var group : CommandForm.resources(visit, "group"))<option value="${group.name()}">${group.name()}</option>@endfor</select>
        <button class="btn" name="action" value="${BulkAction.MOVE.name()}" data-needs-selection>Move…</button></span>
    @endif
  </form>
@endif
<div id="list" data-live>
  @template.backups.unknown(model.history())
  @if(model.history().clients().isEmpty())
    <div class="empty">@template.kit.i("client")<h2>Nothing is backed up yet</h2><p>Add the first system. It takes one command and about two minutes.</p></div>
  @elseif(rows.isEmpty())
    <div class="empty">@template.kit.i("search")<h2>No client matches</h2><a class="btn" href="/clients">All clients</a></div>
  @else
    <table>
      <thead><tr>@if(selects)<th class="pick"><span class="sr">Selected</span></th>@endif<th>Client</th><th>Last 28 days</th><th>Newest backup</th><th class="num p3">Success in 30 days</th><th class="num p2">Size</th><th class="p2">After a loss of local</th><th class="p3">Policy</th></tr></thead>
      <tbody>
      @for(var client : rows)
        !{var loss = model.siteLossImpact(client);}
        <tr data-href="${PageLinks.clientPage(client.name())}">
          @if(selects)<td class="pick"><label><input type="checkbox" form="selection" name="client" value="${client.name()}"><span class="sr">Select ${client.name()}</span></label></td>@endif
          <td><a class="anywhere" href="${PageLinks.clientPage(client.name())}">${client.name()}</a>@if(client.retired()) <span class="tag">retired</span>@elseif(client.critical()) <span class="tag">critical</span>@endif
            <small class="soft">${JobLabels.abbreviate(model.resource(client).sourcesText())}</small></td>
          <td>@template.backups.strip(days = DailyStatusChart.recentDays(client.strip()))</td>
          <td>@template.kit.time(visit, client.newest())
            @if(ClientsPage.needsAttention(client))<small class="bad nowrap">@template.kit.i("cross") needs attention</small>@elseif(client.newest() != null && !client.atBoth() && model.hasTwoSites())<small class="warn">@template.kit.i("half") at one site only</small>@endif</td>
          <td class="num p3">${client.total().percent()}</td>
          <td class="num p2">${Sizes.of(client.sizeBytes())}</td>
          <td class="p2">@if(loss.startsWith("no "))<span class="warn">@template.kit.i("warn") ${loss}</span>@else<span class="soft">${loss}</span>@endif</td>
          <td class="p3">${client.policy()}</td>
        </tr>
      @endfor
      </tbody>
    </table>
    @template.backups.more(query, rows.size(), model.matchingClients(query.text("show")).size())
  @endif
</div>
`)
