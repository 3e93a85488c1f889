@param String tone
@template.kit.i(switch (tone) { case "good" -> "check"; case "warn" -> "warn"; case "bad" -> "cross"; case "live" -> "play"; default -> "info"; })