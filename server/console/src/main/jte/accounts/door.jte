@param io.holdfast.node.console.ConsoleRequest visit
@param String title
@param String action
@param String error
@param gg.jte.Content content
@template.kit.bare(visit = visit, title = title, look = "login", content = @`
<main id="main">
  <div class="brand">@template.kit.i("logo") <span>Holdfast <small>${visit.nodeInfo().cluster()}</small></span></div>
  <form class="stack" method="post" action="${action}">
    <h1>${title}</h1>
    @template.accounts.wrong(error)
    <input type="hidden" name="back" value="${visit.field("back")}">
    ${content}
    <p class="note">You are at node ${visit.nodeInfo().node()}, site ${visit.nodeInfo().site()}.</p>
  </form>
</main>
`)
