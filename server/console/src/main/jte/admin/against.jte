@import io.holdfast.node.api.*
@param java.util.List<Measure> measures
!{var verdict = RecoveryText.verdict(measures);}
<td>@if(verdict == Measure.Verdict.MISSED)<span class="bad">@template.kit.i("cross") ${RecoveryText.against(measures)}</span>@else<span class="${verdict == Measure.Verdict.UNKNOWN ? "warn" : verdict == Measure.Verdict.MET ? null : "soft"}">${RecoveryText.against(measures)}</span>@endif</td>
