@param io.holdfast.node.console.admin.ReportPage model
<select class="auto" name="days" aria-label="Period">@for(int days : model.periods())<option value="${days}" selected="${days == model.scope().days()}">Last ${days == 1 ? "24 hours" : days + " days"}</option>@endfor</select>
<select class="auto" name="group" aria-label="Group"><option value="">All groups</option>@for(var name : model.groups())<option value="${name}" selected="${name.equals(model.scope().group())}">${name}</option>@endfor</select>
<button class="btn">Show</button>
