@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@import io.holdfast.standard.Permission
@param ConsoleRequest visit
@param StoragePage model
!{boolean led = visit.sites().hasLeader(); boolean maintains = led && visit.rights().may(Permission.MAINTAIN); boolean keeps = led && visit.rights().may(Permission.HOLD);}
!{boolean admin = led && visit.rights().may(Permission.ADMINISTER); boolean moves = led && visit.rights().may(Permission.MOVE) && !visit.sites().hasOneSite();}
@template.kit.page(visit = visit, title = "Storage", content = @`
@template.dr.top(visit, model.headline(), "holdfast storage list", model.problems())
<section class="block" id="stores" data-live aria-labelledby="stores-title">
  <header><h2 id="stores-title">Stores</h2>
    @if(maintains)<div class="row" id="verify">@template.kit.cli("holdfast verify --heal")<a class="btn ${model.hasProblem("damage") ? "primary" : ""}" href="/do/verify?heal=true&amp;back=/storage">@template.kit.i("check")Verify and repair …</a></div>@endif</header>
  <table>
    <thead><tr><th>Store</th><th class="num">Stored</th><th class="num">Free</th><th class="p2 barcell">Filled</th><th>Forecast</th></tr></thead>
    <tbody>@for(var store : model.stores())
      <tr><td><b>${store.site()}</b><small class="nowrap">${store.endpoint()}</small>@if(store.bucket() != null)<small>in ${store.bucket().words()}</small>@endif</td>
        @if(store.reachable())
          !{long percent = Math.round(100.0 * store.packBytes() / Math.max(1, store.packBytes() + store.freeBytes()));}
          <td class="num">${Sizes.of(store.packBytes())}</td><td class="num">${Sizes.of(store.freeBytes())}</td>
          <td class="p2"><meter max="100" low="80" high="90" optimum="0" value="${percent}" aria-label="${percent} % filled"></meter></td>
          <td>${model.capacityForecast(store)}</td>
        @else
          <td class="num">–</td><td class="num">–</td><td class="p2"></td>
          <td>@template.kit.badge("bad", "no answer")
            @if(moves && store.site().equals(visit.sites().active().site()) && !model.hasProblem("storage-lost"))<a href="/do/storage/failover?back=/storage">Use the other site's store …</a>@endif</td>
        @endif</tr>
    @endfor</tbody>
  </table>
  <p class="space">${model.savingsSummary(visit.sites().thisSite().site())}</p>
  @if(moves && model.hasProblem("storage-lost"))<p class="space"><a class="btn" href="/do/storage/failback?back=/storage">Fail back the storage …</a></p>@endif
  @template.dr.unknown(model.devices())
  @if(model.devices().value() != null)
    <p class="note space">Devices:
      @for(var device : model.devices().value())
        @if(admin)<a href="${PageLinks.to("/do/device/set", "0", device.name(), "back", "/storage")}">${device.name()}</a>@else${device.name()}@endif (${device.info().get("location")} at ${device.info().get("storage")}).
      @endfor
      @if(admin)<a href="/do/device/add?back=/storage">Add one …</a>@endif</p>
  @endif
</section>
<section class="block" id="vaults" data-live aria-labelledby="vaults-title">
  <header><h2 id="vaults-title">Vaults</h2><span class="soft">further copies, outside both sites</span>@if(admin)<a href="/do/vault/add?back=/storage">Add a vault …</a>@endif</header>
  @if(model.vaults().isEmpty())<p>None.</p>
  @else
    <table>
      <thead><tr><th>Vault</th><th>State</th><th class="p2">Keeps</th><th class="p3">Found intact</th>@if(maintains)<th><span class="sr">Actions</span></th>@endif</tr></thead>
      <tbody>@for(var vault : model.vaults())
        <tr><td><a href="${PageLinks.to(admin ? "/do/vault/set" : "/do/vault/show", "0", vault.name(), "back", "/storage")}">${vault.name()}</a><small>${vault.location()}, ${VaultText.lock(vault)}</small></td>
          <td>@template.kit.badge(model.tone(vault), VaultText.progress(vault, visit.now()))
            @if(vault.waiting() > 0)<small>${PageFormat.count(vault.waiting(), "backup")} to copy</small>@endif</td>
          <td class="p2">${vault.keep()}<small>${vault.groups().isEmpty() ? "all groups" : String.join(", ", vault.groups())}</small></td>
          <td class="p3">@if(vault.lastChecked().isPresent())@template.kit.time(visit, vault.lastChecked().get())@else<span class="soft">unknown</span>@endif</td>
          @if(maintains)<td class="num"><a class="btn" href="${PageLinks.to("/do/vault/check", "0", vault.name(), "back", "/storage")}">Check …</a>
            @if(admin && vault.removable())<a class="btn" href="${PageLinks.to("/do/vault/prepare", "0", vault.name(), "back", "/storage")}">Prepare a disk …</a>@endif</td>@endif</tr>
      @endfor</tbody>
    </table>
  @endif
</section>
<div class="cols">
  <section class="block" id="biggest" data-live aria-labelledby="biggest-title">
    <header><h2 id="biggest-title">Usage by client</h2><a href="/clients">All clients</a></header>
    @template.dr.unknown(model.history())
    @if(model.history().value() != null)
      !{var history = model.history().value(); var biggest = StoragePage.largestClients(history); long all = StoragePage.backupBytes(history).orElse(-1L);}
      @if(all < 0)<p class="warn">Not known at the moment: a catalog does not answer, or runs an older release.</p>
      @elseif(biggest.isEmpty())<p>There is no backup yet.</p>
      @else
        <table>
          <thead><tr><th>Client</th><th class="num">Newest backup</th><th class="num">All its backups</th><th class="p3">Of ${Sizes.of(all)}</th></tr></thead>
          <tbody>@for(var client : biggest)
            <tr><td><a href="${PageLinks.clientPage(client.name())}">${client.name()}</a></td><td class="num">${Sizes.of(client.sizeBytes())}</td><td class="num">${Sizes.of(StoragePage.size(client))}</td>
              <td class="p3"><meter max="${all}" value="${StoragePage.size(client)}" aria-label="Share of all backups"></meter></td></tr>
          @endfor</tbody>
        </table>
      @endif
    @endif
  </section>
  <section class="block" id="collection" data-live aria-labelledby="gc-title">
    <header><h2 id="gc-title">Garbage collection</h2><span class="soft">deletes what no backup needs</span>@template.kit.cli("holdfast gc status")</header>
    @template.dr.unknown(model.gc())
    @if(model.gc().value() != null)
      !{var gc = model.gc().value();}
      @template.dr.checks(StoragePage.gcChecklist(gc))
      <p class="note space">Expired, and not yet deleted everywhere: ${PageFormat.count(gc.expired(), "backup")}.
        @if(gc.keptAtOneSite() > 0)Kept by one site alone: ${PageFormat.count(gc.keptAtOneSite())}.@endif
        @if(!gc.runs().isEmpty())<a href="/do/gc/status?back=/storage">Last run</a>: @template.kit.time(visit, gc.runs().getLast().began()).@endif</p>
      <div class="row space"><a class="btn" href="/storage/why">What uses the space</a>@if(maintains)<a class="btn" href="/do/gc?back=/storage">Collect now …</a>@endif</div>
    @endif
  </section>
</div>
<section class="block" id="endings" data-live aria-labelledby="endings-title">
  <header><h2 id="endings-title">Pending deletion</h2><span class="soft">expired manually or by retention; can still be undeleted</span>@template.kit.cli("holdfast undelete")</header>
  @template.dr.unknown(model.endings())
  @if(model.endings().value() != null)
    !{var rows = PagedRows.of(visit, "endings", model.endings().value());}
    @if(rows.total() == 0)<p>Nothing. What expires by age, the <a href="/policies">policies</a> say.</p>
    @else
      <table>
        <thead><tr><th>What</th><th>Expires</th><th class="p2">Expired by</th>@if(keeps)<th><span class="sr">Action</span></th>@endif</tr></thead>
        <tbody>@for(var ending : rows.rows())
          <tr><td>${PageText.of(ending.what())}</td><td>@template.kit.time(visit, ending.due())</td><td class="p2">${ending.who()}<small>${PageText.of(ending.reason())}</small></td>
            @if(keeps)<td class="num"><a class="btn" href="${PageLinks.to("/do/undelete", "0", ending.id(), "back", "/storage")}">Keep it …</a></td>@endif</tr>
        @endfor</tbody>
      </table>
      @template.dr.more(rows)
      @if(keeps && rows.total() > 1)<p class="space"><a class="btn" href="/do/undelete?all=true&amp;back=/storage">Keep all ${PageFormat.count(rows.total())} …</a></p>@endif
    @endif
  @endif
</section>
<section class="block" id="holds" data-live aria-labelledby="holds-title">
  <header><h2 id="holds-title">Legal holds</h2><span class="soft">kept, whatever the policy says</span>@if(keeps)<a href="/do/hold/add?back=/storage">Add a hold …</a>@endif</header>
  @template.dr.unknown(model.holds())
  @if(model.holds().value() != null)
    !{var rows = PagedRows.of(visit, "holds", model.holds().value());}
    @if(rows.total() == 0)<p>None.</p>
    @else
      <table>
        <thead><tr><th>What</th><th class="p2">Since</th><th>Added by</th><th><span class="sr">End</span></th></tr></thead>
        <tbody>@for(var hold : rows.rows())
          <tr><td>@if(hold.piece() != null)One backup<small>${hold.piece().toString()}</small>
              @elseif(hold.clientName() != null)<a href="${PageLinks.clientPage(hold.clientName())}">${hold.clientName()}</a><small>all its backups</small>
              @else A removed client<small>${String.valueOf(hold.client())}</small>@endif</td>
            <td class="p2">@template.kit.time(visit, hold.since())</td><td>${hold.who()}<small>${hold.reason()}</small></td>
            <td class="num">@if(hold.until() != null)ends @template.kit.time(visit, hold.until())
              @elseif(keeps)<a class="btn" href="${PageLinks.to("/do/hold/release", "0", hold.id(), "back", "/storage")}">Release …</a>@endif</td></tr>
        @endfor</tbody>
      </table>
      @template.dr.more(rows)
    @endif
  @endif
</section>
`)
