@import io.holdfast.web.model.DailyStatusChart
@param String days
@param String look = "strip"
@if(days.isEmpty())
  <span class="soft">unknown</span>
@else
  <svg class="${look}" viewBox="0 0 ${days.length() * DailyStatusChart.BAR_PITCH} 18" preserveAspectRatio="none" role="img" aria-label="${DailyStatusChart.label(days)}">@for(var day : DailyStatusChart.Day.values())<path class="${day.cssClass()}" d="${day.svgPath(days)}"/>@endfor</svg>
@endif
