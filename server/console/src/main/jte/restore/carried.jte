@param java.util.UUID piece
@param String field
@param String path
@param String via
@if(piece != null)<input type="hidden" name="piece" value="${piece.toString()}">@endif
<input type="hidden" name="${field}" value="${path}">
@if(!via.isEmpty())<input type="hidden" name="via" value="${via}">@endif
