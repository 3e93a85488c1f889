@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.setup.*
@param ConsoleRequest visit
@param ReplicationTable model
!{var tried = model.tryResolve(visit.field("identifier"));}
!{var rows = PaginationWindow.of(visit, "rows", model.rows());}
!{var twoSites = visit.status().members().stream().anyMatch(m -> m.site().equals("dr"));}
@template.kit.page(visit = visit, title = "Replication table", content = @`
<div id="head" data-live>
  <div class="head"><div><h1>${twoSites ? model.title() : "There is no DR site yet"}</h1><p>Maps local addresses to their DR addresses. Applied when a job starts, so nothing needs editing in a disaster.</p></div>
    <div class="row">@template.kit.cli("holdfast replication list")@template.actions.link(visit = visit, words = "replication add", label = "Add a row")</div></div>
  @if(twoSites)@for(var gap : model.gaps())
    <div class="notice bad">@template.kit.i("cross")<div><b>${gap.address()} has no row.</b> While DR is active, ${gap.user()} cannot be reached.</div>@template.actions.link(visit, "replication add", "Add its row", gap.address(), "btn")</div>
  @endfor@endif
</div>
<section class="block tester" aria-labelledby="try"><header><h2 id="try">Try an identifier</h2><span class="soft">as it would resolve if DR were active</span></header>
  <form action="/replication"><label class="sr" for="identifier">Identifier</label>
    <input id="identifier" name="identifier" class="mono" value="${tried.input()}" spellcheck="false" autocomplete="off" hx-get="/replication" hx-trigger="input delay:150ms" hx-target="#rewriting" hx-select="#rewritten"><noscript><button class="btn">Rewrite</button></noscript></form>
  <div id="rewriting" aria-live="polite"><div id="rewritten">
    @if(tried.parts().isEmpty())
      <div class="result bad">@template.kit.i("cross") ${tried.explanation()}</div>
    @else
      <div class="result"><code class="said">@for(int i = 0; i < tried.parts().size(); i++)@if(i % 2 == 1)<mark>${tried.parts().get(i)}</mark>@else${tried.parts().get(i)}@endif@endfor</code></div>
      <p class="soft space">${tried.explanation()}</p>
    @endif
    <div class="space">@template.kit.cli(PageLinks.command("identifier", "rewrite", tried.input(), "--site", "dr"))</div>
  </div></div>
  <p class="note row space">Try: @for(var example : model.examples().entrySet())<a href="${PageLinks.to("/replication", "identifier", example.getValue())}">${example.getKey()}</a> @endfor</p>
</section>
<section class="block" id="rows" data-live aria-labelledby="rows-title"><header><h2 id="rows-title">Rows</h2><span class="soft">${PageFormat.count(model.standIns(), "client")} with a DR address instead of a row; ${PageFormat.count(model.suspended())} without, suspended unless DR reaches them</span></header>
  @if(rows.total() == 0)
    <div class="empty">@template.kit.i("replication")<h3>No rows</h3><p>${twoSites ? "No address could be resolved at DR." : "They are written when the DR site is added."}</p>@if(!twoSites)@template.actions.link(visit, "site add", "Add the site", "dr", "btn")@endif</div>
  @else
    <table><thead><tr><th class="num p2">#</th><th>Local address</th><th>DR address</th><th class="p2">Used by</th><th class="p3">At DR</th><th><span class="sr">Actions</span></th></tr></thead><tbody>
      @for(var row : rows.rows())
        !{var local = row.resource().local().toString();}
        !{var answers = row.isReachable(visit.status());}
        <tr><td class="num soft p2">${row.number()}</td><td class="mono said">${local}@if(row.resource().local().port().isEmpty()) <span class="soft sans p2">any port</span>@endif</td><td class="mono said">${row.resource().remote().toString()}</td>
          <td class="p2">@if(row.users().isEmpty())<span class="soft">nothing that can be reached now</span>@else${String.join(", ", row.users().stream().limit(3).toList())}${row.users().size() > 3 ? " and " + (row.users().size() - 3) + " more" : ""}@endif
            @if(row.clients() > 0)<small>for the backups of ${PageFormat.count(row.clients(), "client")}</small>@endif</td>
          <td class="p3">@if(answers.isEmpty())<span class="soft">not monitored</span>@elseif(answers.get())<span class="good">@template.kit.i("check") answers</span>@else<span class="warn">@template.kit.i("warn") no answer</span>@endif</td>
          <td class="num">@template.actions.link(visit, "replication remove", "Remove", local, "btn quiet p2")@template.actions.link(visit, "replication set", "Change", local, "btn quiet")</td></tr>
      @endfor
    </tbody></table>
    @template.setup.more(rows)
  @endif
</section>
`)
