@import io.holdfast.node.api.*
@import io.holdfast.web.page.WebExchange
@import io.holdfast.web.page.PageFormat
@param WebExchange visit
@param String name
@param AccountView.Way way
@param long spares
<div class="cols">
  <section class="block" aria-labelledby="h-password"><header><h2 id="h-password">Password</h2><span class="soft">a change ends your other sessions</span></header>
    <form class="stack secrets" method="post" action="/account/password">
      @template.kit.csrf(visit)
      <input value="${name}" autocomplete="username" hidden>
      <div class="field"><label for="password">Current password</label><input id="password" name="password" type="password" autocomplete="current-password" required></div>
      @template.accounts.choose()
      <div><button class="btn">Change the password</button></div>
    </form>
  </section>
  !{boolean on = way == AccountView.Way.PASSWORD_AND_CODE;}
  <section class="block" aria-labelledby="h-factor"><header><h2 id="h-factor">Second factor</h2>@template.kit.badge(on ? "good" : "warn", on ? "on" : "off")</header>
    @if(on)
      <form class="stack secrets" method="post" action="/account/factor/off">
        @template.kit.csrf(visit)
        <p>You have ${PageFormat.count(spares, "spare code")} left. For a new phone or new codes, turn it off and on again.</p>
        <div class="field"><label for="off">Your password</label><input id="off" name="password" type="password" autocomplete="current-password" required></div>
        <div><button class="btn">Turn the second factor off</button></div>
      </form>
    @else
      <div class="stack secrets"><p>Whoever learns your password can sign in as you. With an authenticator app they would need your phone, too. It works without any network.</p>
        <div><a class="btn primary" href="/account/factor">Set up an app</a></div></div>
    @endif
  </section>
</div>
