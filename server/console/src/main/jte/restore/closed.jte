@import io.holdfast.web.page.PageText
@import io.holdfast.node.api.*
@import io.holdfast.node.console.*
@import io.holdfast.web.page.PageLinks
@import io.holdfast.node.console.restore.*
@param ConsoleRequest visit
@param RestoreBrowsePage model
<div class="notice bad" role="alert">@template.kit.i("cross")<div><b>No agent has opened this backup.</b> ${PageText.of(String.valueOf(model.error().getMessage()))}</div></div>
<p>File names are encrypted; the server cannot list them. Only the agent of <a href="${PageLinks.clientPage(model.piece().clientName())}">${model.piece().clientName()}</a> and its stand-in at DR have the key.
  @if(model.clients().canRestoreToOrigin(model.piece()))If it is stopped, start it on its machine with <code>systemctl start holdfast-agent@NAME</code>.@endif
  With the passphrase, another client can open the backup and receive its files.</p>
<form method="post" action="/restore/open" class="stack narrow">@template.kit.csrf(visit)
  @template.restore.carried(model.piece().piece(), "path", model.path(), "")
  @template.restore.client("Client that may read all of this backup", "via", model.viaClient(), model.clients().suggestedTargets(model.piece()))
  @template.restore.passphrase()
  <div class="row"><button class="btn primary" data-shown>Open the backup</button></div>
</form>
