@param boolean busy
<%-- Without script a page follows what runs by loading again. Never inside a live part: script would obey it there, too. --%>
@if(busy)<noscript><meta http-equiv="refresh" content="2"></noscript>@endif
