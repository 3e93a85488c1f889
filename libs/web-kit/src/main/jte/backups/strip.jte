@import io.holdfast.web.model.Strip
@param String days
@param String look = "strip"
@if(days.isEmpty())
  <span class="soft">unknown</span>
@else
  <svg class="${look}" viewBox="0 0 ${days.length() * Strip.STEP} 18" preserveAspectRatio="none" role="img" aria-label="${Strip.label(days)}">@for(var day : Strip.Day.values())<path class="${day.look()}" d="${day.path(days)}"/>@endfor</svg>
@endif
