@param String tone
@param String word
<span class="badge ${tone}">@template.kit.tone(tone)${word}</span>