@import io.holdfast.node.api.*
@import io.holdfast.web.model.JobWords
@param JobSearchApi.Row job
@param String look = null
<progress class="${look}" max="1" value="${job.part()}" aria-label="${JobWords.title(job)}"></progress>
