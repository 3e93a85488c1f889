@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.node.console.accounts.*
@param ConsoleRequest visit
@param AccountPageController.Own model
@template.kit.page(visit = visit, title = "Account", content = @`
<div class="head">
  <div><h1>You are ${visit.userName()}, ${visit.rights().title()}</h1><p>This session ends in ${PageFormat.duration(java.time.Duration.between(visit.now(), model.sessionExpiry()).toSeconds())}. What you do is signed with a key of your own, and recorded in the audit log.</p></div>
  <form class="row" method="post" action="/logout">@template.kit.csrf(visit)<button class="btn">Sign out</button></form>
</div>
@template.accounts.wrong(model.error())
@if(model.signInMethod().hasPassword())
  @template.accounts.secrets(visit, visit.userName(), model.signInMethod(), model.spareCodesLeft())
@else
  <section class="block" aria-labelledby="h-sso"><header><h2 id="h-sso">Single sign-on</h2></header>
    <p>Your password and second factor are your provider's. While that is down you cannot sign in: if you are needed in a disaster, ask for a second user with a password.</p>
  </section>
@endif
`)
