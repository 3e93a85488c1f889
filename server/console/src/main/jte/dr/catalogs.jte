@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param CatalogsPage model
!{boolean admin = visit.rights().may(Permission.ADMINISTER); var rows = PagedRows.of(visit, "catalogs", model.catalogs());}
@template.kit.page(visit = visit, title = "Catalogs", content = @`
@template.dr.top(visit, model.headline(), "holdfast catalog list", model.problems())
<section class="block" id="catalogs" data-live aria-labelledby="list">
  <header><h2 id="list">Catalogs</h2>@if(admin)<a href="/do/catalog/add?back=/catalogs">Add a catalog …</a>@endif</header>
  <table>
    <thead><tr><th>Catalog</th><th>Site</th><th class="p2">Served at</th><th>State</th><th class="num">Backups</th>@if(admin)<th class="p2"><span class="sr">Action</span></th>@endif</tr></thead>
    <tbody>@for(var catalog : rows.rows())
      <tr><td><b>${catalog.name()}</b></td><td>${catalog.site()}</td><td class="p2"><code>${catalog.endpoint()}</code></td>
        <td>@template.kit.badge(catalog.reachable() ? "good" : "bad", catalog.reachable() ? "answers" : "no answer")</td>
        <td class="num">${PageFormat.count(catalog.pieces())}</td>
        @if(admin)<td class="num p2">@if(catalog.site().equals("local"))<a class="btn" href="${PageLinks.to("/do/catalog/set", "0", catalog.name(), "back", "/catalogs")}">Change …</a>@else<a class="btn quiet" href="/replication">Replication table</a>@endif</td>@endif</tr>
    @endfor</tbody>
  </table>
  @template.dr.more(rows)
</section>
<section class="block" aria-labelledby="lost">
  <header><h2 id="lost">If a catalog is lost</h2></header>
  <p class="gap">No backup is lost with it. An empty catalog is filled from the other site's automatically. Where there is none, it is rebuilt from the store, on its node while that is stopped:</p>
  @template.kit.cli("holdfast catalog rebuild --help")
</section>
`)
