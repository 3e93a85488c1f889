@import io.holdfast.node.api.*
@import io.holdfast.portal.*
@import io.holdfast.web.model.JobWords
@param Stay stay
@param JobSearchApi.Row job
<div class="stack">
  @template.backups.progress(job, "tall")
  <p class="soft">${JobWords.note(job)}. You may close this page: it goes on.</p>
  <form method="post" action="/jobs/${job.id().toString()}/cancel">@template.kit.csrf(stay)<button class="btn">Cancel</button></form>
</div>
