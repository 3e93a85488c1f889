@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param String title
@param String at
@param gg.jte.Content content
@param String live = null
<%-- With "live", the page asks for itself again every so many seconds. --%>
@template.bare(stay = stay, title = title, look = "portal", content = @`
  <a class="skip" href="#main">Skip to content</a>
  <header class="top">
    <a class="brand" href="/">@template.kit.i("logo") ${stay.portalName()}</a>
    <nav aria-label="Portal">
      <a href="/" aria-current="${at.equals("data") ? "page" : null}">My data</a>
      <a href="/tests" aria-current="${at.equals("tests") ? "page" : null}">Restore tests</a>
      <a href="/report" aria-current="${at.equals("report") ? "page" : null}">Report</a>
      <a href="/settings" aria-current="${at.equals("settings") ? "page" : null}">Settings</a>
    </nav>
    <div class="end">
      <button class="btn quiet" type="button" data-theme-toggle>@template.kit.i("theme")<span class="sr">Light or dark</span></button>
      <a class="btn quiet" href="/account" aria-label="Account of ${stay.user().name()}">@template.kit.i("user")<span class="p2">${stay.user().name()}</span></a>
    </div>
  </header>
  <div id="alarm" data-live="${live}" role="status">
    @if(stay.banner().isPresent())<div class="alarm">@template.kit.i("warn")<b>${stay.banner().get().lead()}</b> <span>${stay.banner().get().text()}</span></div>@endif
  </div>
  <main id="main" tabindex="-1" data-live="${live}">
    ${content}
  </main>
`)
