@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.accounts.*
@import io.holdfast.standard.Permission
@import io.holdfast.standard.Rights
@param ConsoleRequest visit
@param AccessPage model
!{boolean admin = visit.rights().isAdministrator();}
!{boolean revokes = visit.rights().may(Permission.REVOKE);}
@template.kit.page(visit = visit, title = "Access", content = @`
<div id="access" data-live>
<div class="head">
  <div><h1>${model.title()}</h1><p>Accounts are on every node. A password works at DR even without a leader.</p></div>
  <div class="row">@template.kit.cli("holdfast user list")@if(admin)<a class="btn primary" href="/do/user/add?back=/access">@template.kit.i("plus")Add a user</a>@endif</div>
</div>
@if(!model.canFailOverWithoutSso())
  <p class="notice warn">@template.kit.i("warn")<span>Nobody who may take over has a password. If the provider is lost with the site, only the command line is left: add a DR operator with a password.</span></p>
@endif
<section class="block" aria-labelledby="h-users"><header><h2 id="h-users">Users</h2><span class="soft">people in this console</span></header>
  <table class="access"><thead><tr><th>Name</th><th>Role</th><th class="p2">Signs in with</th><th class="p3">Created by</th><th><span class="sr">Actions</span></th></tr></thead><tbody>
    @for(var user : model.currentPage(model.users()))
      <tr><td><b>${user.name()}</b> @if(user.problem() != null)@template.kit.badge("bad", user.problem())@endif</td><td>${Rights.parse(user.rights()).title()}</td>
        <td class="p2">${user.way().words()}@if(user.signOn() != null)<div class="soft">${user.signOn()}</div>@endif</td><td class="p3">${user.by()}</td>
        <td>@if(user.name().equals(visit.userName()))<a class="btn quiet" href="/account">Your account</a>@else
          @if(admin)<a class="btn quiet" href="${io.holdfast.web.page.PageLinks.to("/do/user/set", "0", user.name(), "role", user.rights(), "back", "/access")}">Change<span class="sr"> ${user.name()}</span>…</a>@endif
          @if(revokes)@template.accounts.act("user/remove", user.name(), "Remove")@endif
        @endif</td></tr>
    @endfor
  </tbody></table>
</section>
<section class="block" aria-labelledby="h-tokens"><header><h2 id="h-tokens">API tokens</h2><span class="soft">scripts</span>@if(admin)<a href="/do/token/add?back=/access">Add a token</a>@endif</header>
  @if(model.tokens().isEmpty())
    <p class="soft">None. With a token a script can call this port under <code>/api/v1</code>, in one role and until a date.</p>
  @else
    <table class="access"><thead><tr><th>Name</th><th>Role</th><th class="p2">Expires</th><th class="p3">Created by</th><th><span class="sr">Actions</span></th></tr></thead><tbody>
      @for(var token : model.currentPage(model.tokens()))
        <tr><td><b>${token.name()}</b> @if(token.problem() != null)@template.kit.badge("bad", token.problem())@endif</td><td>${Rights.parse(token.rights()).title()}</td>
          <td class="p2">@template.kit.time(visit, token.until())</td><td class="p3">${token.by()}</td><td>@if(revokes)@template.accounts.act("token/revoke", token.name(), "Revoke")@endif</td></tr>
      @endfor
    </tbody></table>
  @endif
</section>
<section class="block" aria-labelledby="h-operators"><header><h2 id="h-operators">Operators</h2><span class="soft">people at the command line</span>@if(admin)<a href="/do/operator/add?back=/access">Add an operator</a>@endif</header>
  <table class="access"><thead><tr><th>Name</th><th>Role</th><th class="p2">Certificate expires</th><td class="p3"></td><th><span class="sr">Actions</span></th></tr></thead><tbody>
    @for(var operator : model.currentPage(model.operators()))
      <tr><td><b>${operator.name()}</b> @if(operator.problem() != null)@template.kit.badge("bad", operator.problem())@endif</td>
        <td>${model.roles().getOrDefault(operator.name(), "unknown")}</td><td class="p2">@template.kit.time(visit, operator.until())</td><td class="p3"></td><td>@if(revokes && operator.problem() == null)@template.accounts.act("operator/revoke", operator.name(), "Revoke")@endif</td></tr>
    @endfor
  </tbody></table>
  @if(model.offset() > 0)<p class="space"><a class="btn quiet" href="/access">From the top</a></p>@endif
      @if(model.hasNextPage())<p class="space"><a class="btn" href="/access?skip=${model.offset() + AccessPage.PAGE_SIZE}">The next ${AccessPage.PAGE_SIZE} of each list</a></p>@endif
</section>
<section class="block" aria-labelledby="h-sso">
  @if(model.ssoProvider().isEmpty())
    <header><h2 id="h-sso">Single sign-on</h2>@if(admin)<a href="/do/sso/set?back=/access">Add a provider</a>@endif</header>
    <p class="soft">Off. People can sign in with the company's account, by OpenID Connect.</p>
  @else
    !{var sso = model.ssoProvider().get();}
    <header><h2 id="h-sso">Single sign-on</h2>@if(admin)<span class="row"><a href="${PageLinks.to("/do/sso/set", "0", sso.issuer(), "client-id", sso.client(), "name-claim", sso.nameClaim(), "key-claim", sso.keyClaim(), "back", "/access")}">Reconfigure</a><a href="/do/sso/remove?back=/access">Turn it off</a></span>@endif</header>
    <p class="access">People sign in at <code>${sso.issuer()}</code>, and are known by the claim <code>${sso.nameClaim()}</code>. Only those who are listed above get in.</p>
    @if(model.users().stream().anyMatch(u -> u.way() == AccountView.Way.SIGN_ON))
      <p class="soft space">Whoever steals a node can act as each user whose key is with the nodes. With a key claim, the provider keeps what opens it.</p>
    @endif
  @endif
</section>
</div>
`)
