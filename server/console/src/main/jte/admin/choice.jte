@param String name
@param String value
@param String now
@param String title
@param String means
<label class="choice"><input type="radio" name="${name}" value="${value}" checked="${value.equals(now)}"><span>${title}</span><small>${means}</small></label>
