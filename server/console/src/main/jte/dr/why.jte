@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.dr.*
@param ConsoleRequest visit
@param BackgroundTask.Run<java.util.List<GcPlanView.Store>> model
@template.kit.page(visit = visit, title = "What uses the space", content = @`
@template.dr.again(model.running())
<div id="why" data-live="${model.running() ? "1" : "8"}">
  <div class="head">
    <div><a class="crumb" href="/storage">Storage</a>
      <h1>@if(model.running())Calculating space usage …@elseif(model.result() == null)The stores could not be reached
        @else !{long goes = model.result().stream().flatMap(s -> s.groups().stream()).filter(g -> g.outcome().equals("GOES")).mapToLong(g -> g.bytes()).sum();}
          The next collection frees ${goes == 0 ? "nothing" : Sizes.of(goes)}@endif</h1>
      <p>As of ${PageFormat.timestamp(model.startedAt())}. This is a dry run. @if(!model.running())<a href="/storage/why">Recalculate</a>@endif</p></div>
    <div class="row">@template.kit.cli("holdfast gc --dry-run")</div>
  </div>
  @template.kit.error(model.error())
  @if(model.result() != null)@for(var store : model.result())
    <section class="block">
      <header><h2>At ${store.site()}</h2><span class="soft">for ${store.storage()}${store.problem().isEmpty() ? ": " + Sizes.of(store.bytes()) : ""}</span></header>
      @if(!store.problem().isEmpty())<div class="notice warn">@template.kit.i("unknown")<div><b>Not counted.</b> ${store.problem()}</div></div>
      @else
        <table>
          <thead><tr><th>Status</th><th>Why</th><th class="num">Size</th><th class="p2 barcell">Share</th></tr></thead>
          <tbody>@for(var group : store.groups())
            <tr><td>${group.outcome().toLowerCase(java.util.Locale.ROOT)}</td><td>${PageText.of(group.reason())}</td><td class="num">${Sizes.of(group.bytes())}</td>
              <td class="p2"><meter max="${Math.max(1, store.bytes())}" value="${group.bytes()}" aria-label="Share of the store"></meter></td></tr>
          @endfor</tbody>
        </table>
      @endif
    </section>
  @endfor@endif
</div>
`)
