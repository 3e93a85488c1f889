@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param String title
@param String action
@param String error
@param gg.jte.Content content
@template.bare(stay = stay, title = title, look = "login", content = @`
  <main id="main">
    <div class="brand">@template.kit.i("logo") <span>${stay.portalName()}</span></div>
    <form class="stack" method="post" action="${action}">
      <h1>${title}</h1>
      @template.accounts.wrong(error)
      <input type="hidden" name="back" value="${stay.field("back")}">
      ${content}
    </form>
  </main>
`)
