@param int at
!{var names = java.util.List.of("Add it", "Start its agent", "First backup");}
<ol class="wizard">@for(int i = 0; i < names.size(); i++)<li class="${i < at ? "done" : null}" aria-current="${i == at ? "step" : null}">${names.get(i)}</li>@endfor</ol>
