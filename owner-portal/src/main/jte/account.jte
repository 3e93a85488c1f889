@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@param PortalRequest stay
@param SignInPageController.Form model
@template.page(stay = stay, title = "Account", at = "", content = @`
  <div class="head">
    <div><h1>You are ${stay.user().name()}</h1><p>What you do here is signed with a key of your own, and recorded in the audit log.</p></div>
    <form class="row" method="post" action="/logout">@template.kit.csrf(stay)<button class="btn">Sign out</button></form>
  </div>
  @template.accounts.wrong(model.error())
  @if(stay.user().way().hasPassword())@template.accounts.secrets(stay, stay.user().name(), stay.user().way(), stay.user().spares())
  @else<p>You sign in at your company's provider, and have no password here.</p>@endif
`)
