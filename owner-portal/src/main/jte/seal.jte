@param io.holdfast.portal.CertificationLabel standing
<span class="badge ${standing.badgeTone()}">@template.kit.i(standing.badgeTone().equals("good") ? "seal" : standing.badgeTone().equals("bad") ? "cross" : "unknown")${standing.badgeText()}</span>
