@import io.holdfast.portal.JobFailureHint
@param io.holdfast.portal.PortalRequest stay
@param io.holdfast.node.api.JobView job
!{var hints = JobFailureHint.of(job);}
@if(!hints.isEmpty())
  <ul class="steps" aria-label="What went wrong">
    @for(var hint : hints)<li><span class="warn">@template.kit.i("warn")</span><span class="path">${stay.plain(hint.message())}<br><b>${hint.advice()}</b></span></li>@endfor
  </ul>
  @if(hints.size() == JobFailureHint.MAX_HINTS_PER_JOB)<p class="note">These are the first ${JobFailureHint.MAX_HINTS_PER_JOB}. The backup team sees all.</p>@endif
@endif
