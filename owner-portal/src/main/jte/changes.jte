@import io.holdfast.portal.*
@import io.holdfast.web.model.*
@import io.holdfast.web.page.PageLinks
@param PortalRequest stay
@param ChangesPageModel model
!{var at = "/systems/" + model.newer().client();}
@template.page(stay = stay, title = "What changed", at = "data", content = @`
  <div class="narrow center stack">
    <div><a class="crumb" href="/">My data /</a><h1>What changed on ${model.newer().clientName()} until ${stay.formatTime(model.newer().backupTime())}?</h1></div>
    @template.backups.changes(model, at + "/changes", backup -> stay.formatTime(backup.backupTime()), change -> PageLinks.to(at + "/restore", "point", model.restoreSource(change).piece(), "path", RestoreSelection.relativize(model.restoreSource(change).root(), change.path())))
    <div class="row"><a class="btn quiet" href="${PageLinks.to(at + "/restore", "point", model.newer().piece(), "path", RestoreSelection.relativize(model.newer().root(), model.path()))}">Back</a></div>
  </div>
`)
