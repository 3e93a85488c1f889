@param String label
@param String field
@param String value
@param java.util.List<String> offered
<div class="field"><label for="${field}">${label}</label><input id="${field}" name="${field}" value="${value}" list="offered" autocomplete="off" spellcheck="false">
  <datalist id="offered">@for(String name : offered)<option value="${name}"></option>@endfor</datalist></div>
