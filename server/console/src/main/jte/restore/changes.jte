@import io.holdfast.node.console.*
@import io.holdfast.web.model.*
@import io.holdfast.web.page.PageFormat
@import io.holdfast.web.page.PageLinks
@param ConsoleRequest visit
@param ChangesPageModel model
@template.kit.page(visit = visit, title = "What changed", content = @`
  @template.restore.head(visit, "What changed on " + model.newer().clientName() + " until " + PageFormat.date(model.newer().backupTime()), java.util.List.of("/restore"))
  <section class="stack" aria-label="Changes">
    @template.backups.changes(model, "/restore/changes", RestorePointChoices::label, change -> PageLinks.to("/restore", "piece", model.restoreSource(change).piece(), "path", change.path()))
    <div class="row"><a class="btn quiet" href="${PageLinks.to("/restore", "piece", model.newer().piece(), "path", model.path())}">Back</a></div>
  </section>
`)
