@import io.holdfast.node.api.*
@import io.holdfast.web.model.JobLabels
@param JobSearchApi.Row job
@param String look = null
<progress class="${look}" max="1" value="${job.part()}" aria-label="${JobLabels.title(job)}"></progress>
