@import io.holdfast.node.console.*
@import io.holdfast.web.model.SiteStatusSummary
@import io.holdfast.web.page.PageFormat
@param ConsoleRequest visit
@param String title
@param gg.jte.Content content
!{var status = visit.status();}
!{var line = SiteStatusBanner.of(visit.sites(), status.rpoSeconds()); var sites = visit.sites(); var bar = line.bar().orElse(null);}
@template.kit.bare(visit = visit, title = title, content = @`
<a class="skip" href="#main">Skip to content</a>
<div id="alarm" data-live role="status">
  @if(bar != null)
    <div class="tape" aria-hidden="true"></div>
    <div class="alarm">@template.kit.i("warn")<b>${bar.lead()}</b> <span>${bar.text()}</span> <a href="${bar.path()}">${bar.link()}</a></div>
  @endif
</div>
<div class="frame">
  <header class="top">
    <button class="btn quiet menu" type="button" data-menu aria-expanded="false" aria-controls="nav">@template.kit.i("menu")<span class="sr">Menu</span></button>
    <a class="brand" href="/">@template.kit.i("logo") Holdfast <small class="clip">${status.name()}</small></a>
    <a class="siteline" href="/dr" id="siteline" data-live="${sites.phase() == SiteStatusSummary.Phase.ACTIVE_SILENT ? 3 : 0}">
      <b>${sites.active().site()}</b> ${sites.statusLabel(sites.active())}
      @if(!sites.hasOneSite())
        <svg class="link" viewBox="0 0 56 12" aria-hidden="true"><path d="${sites.areBothReachable() ? "M0 6h50M46 2l5 4-5 4" : "M0 6h18M38 6h18M24 2l8 8M32 2l-8 8"}" fill="none" stroke="currentColor" stroke-width="1.5"/></svg>
        <b>${sites.passive().site()}</b> ${sites.statusLabel(sites.passive())}
      @endif
      @template.kit.badge(line.tone(), line.badge())
    </a>
    <div class="end">
      <button class="btn quiet" type="button" data-palette aria-label="Find">@template.kit.i("search")<span class="p2">Find</span> <kbd class="p2">/</kbd></button>
      <button class="btn quiet" type="button" data-theme-toggle>@template.kit.i("theme")<span class="sr">Light or dark</span></button>
      <a class="btn quiet" href="/account" aria-label="Account of ${visit.userName()}">@template.kit.i("user")<span class="p2">${visit.userName()}</span></a>
    </div>
  </header>
  <nav class="nav" id="nav" aria-label="Console">
    @for(var item : ConsoleMenu.itemsFor(visit.rights()))
      @if(!item.heading().isEmpty())<h2>${item.heading()}</h2>@endif
      <a href="${item.path()}" aria-current="${item.matchesPath(visit.httpRequest().getPath()) ? "page" : null}">@template.kit.i(item.icon())${item.name()}
        @if(item.matchesPath("/jobs"))<span class="count" id="nav-jobs" data-live>${status.openJobs() == 0 ? "" : status.openJobs() + " running"}</span>@endif
        @if(item.matchesPath("/clients"))<span class="count" id="nav-clients" data-live>${PageFormat.count(status.clients().size())}</span>@endif
      </a>
    @endfor
  </nav>
  <main class="sheet" id="main" tabindex="-1">
${content}
  </main>
</div>
<dialog class="palette" id="palette" aria-label="Find">
  <input type="search" name="q" placeholder="Client, file, job, page" aria-label="Client, file, job or page" autocomplete="off" hx-get="/palette" hx-trigger="focus once, input delay:120ms" hx-target="next ul">
  <ul></ul>
</dialog>
<%-- For the moment at which this node is gone: where else the console is. --%>
<span id="consoles" data-live hidden>
  @for(var member : status.members())
    @if(!member.node().equals(status.node()) && !member.site().equals("witness"))
      <a href="${SiteStatusSummary.consoleUrl(member.address(), "/")}">Go to ${member.node()} at ${member.site()}</a>
    @endif
  @endfor
</span>
`)
