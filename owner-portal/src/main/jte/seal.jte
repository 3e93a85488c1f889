@param io.holdfast.portal.Standing standing
<span class="badge ${standing.tone()}">@template.kit.i(standing.tone().equals("good") ? "seal" : standing.tone().equals("bad") ? "cross" : "unknown")${standing.word()}</span>
