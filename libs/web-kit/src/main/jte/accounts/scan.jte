@import io.holdfast.web.page.SignInForms
@param io.holdfast.web.page.WebExchange visit
@param SignInForms.Scan model
<div class="head"><div><p class="crumb"><a href="/account">Account</a></p><h1>Three steps to a second factor</h1><p>Nothing changes before the last one.</p></div></div>
@template.accounts.wrong(model.error())
<div class="cols">
  <section class="block" aria-labelledby="h-scan"><header><h2 id="h-scan">1. Scan this with an authenticator app</h2></header>
    !{int side = model.code().size + 8;}
    <svg role="img" aria-label="QR code of the key below" width="${4 * side}" height="${4 * side}" viewBox="-4 -4 ${side} ${side}" shape-rendering="crispEdges"><rect x="-4" y="-4" width="${side}" height="${side}" fill="#fff"/><path d="${model.svgPath()}" fill="#000"/></svg>
    <p class="soft space">Or type this key: <code id="secret">${model.draft().secret()}</code></p>
  </section>
  <section class="block" aria-labelledby="h-spare"><header><h2 id="h-spare">2. Put these spare codes on paper</h2></header>
    <p class="soft">Each replaces the phone once. They are shown only now.</p>
    <ul class="mono space" id="spares">@for(String spare : model.draft().spares())<li>${spare}</li>@endfor</ul>
  </section>
</div>
<section class="block" aria-labelledby="h-prove"><header><h2 id="h-prove">3. Show that it works</h2></header>
  <form class="stack secrets" method="post" action="/account/factor">
    @template.kit.csrf(visit)
    <input type="hidden" name="ticket" value="${model.draft().ticket()}">
    <div class="field"><label for="code">Code of the app</label><input id="code" name="code" class="mono" inputmode="numeric" autocomplete="one-time-code" required></div>
    <div class="field"><label for="password">Your password</label><input id="password" name="password" type="password" autocomplete="current-password" required></div>
    <div><button class="btn primary">Turn the second factor on</button></div>
  </form>
</section>
