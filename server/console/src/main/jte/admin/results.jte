@param java.util.List<io.holdfast.node.api.AlertApi.AlertTried> all
<ul class="steps">
  @for(var tried : all)
    !{var tone = tried.problem() == null ? "good" : "bad";}
    <li><span class="${tone}">@template.kit.tone(tone)</span><span>Node <b>${tried.node()}</b>: ${tried.problem() == null ? "sent" : "failed"}</span><small>${tried.problem()}</small></li>
  @endfor
</ul>
