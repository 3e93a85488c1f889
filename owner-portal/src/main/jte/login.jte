@import io.holdfast.node.api.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.portal.*
@param PortalRequest stay
@param SignInPageController.Form model
@template.door(stay = stay, title = "Sign in to see your data", action = "/login", error = model.error(), content = @`
  !{String provider = stay.ssoHost();}
  @if(!provider.isEmpty())
    <a class="btn primary" href="${PageLinks.to("/login/sso", "back", stay.field("back"))}">@template.kit.i("seal")<span class="clip">Continue with ${provider}</span></a>
    <p class="or"><span>or</span></p>
  @endif
  <div class="field"><label for="name">Name</label><input id="name" name="name" value="${stay.field("name")}" autocomplete="username" autocapitalize="off" spellcheck="false" required autofocus="${stay.field("name").isEmpty()}"></div>
  <div class="field"><label for="password">Password</label><input id="password" name="password" type="password" autocomplete="current-password" required autofocus="${!stay.field("name").isEmpty()}"></div>
  <button class="${provider.isEmpty() ? "btn primary" : "btn"}">Sign in</button>
  <p class="note">No account, or locked out? The backup team can send you a link.</p>
`)
