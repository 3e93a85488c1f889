@param String command
<div class="cli"><code>${command}</code><button type="button" data-copy aria-label="Copy the command">@template.kit.i("copy")</button></div>
