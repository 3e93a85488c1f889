@param io.holdfast.portal.CertificationLabel standing
<span class="badge ${standing.tone()}">@template.kit.i(standing.tone().equals("good") ? "seal" : standing.tone().equals("bad") ? "cross" : "unknown")${standing.word()}</span>
