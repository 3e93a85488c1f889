@import io.holdfast.node.api.*
@import io.holdfast.web.model.*
@import java.util.function.Function
@param ChangesPageModel model
@param String address
@param Function<PieceView, String> label
@param Function<BrowseApi.PathChange, String> link
<form class="row bottom" action="${address}" data-shows><input type="hidden" name="point" value="${model.newer().piece().toString()}"><input type="hidden" name="folder" value="${model.path()}">
  <div class="field"><label for="since">Since the backup of</label><select id="since" name="since">
    @for(var backup : model.earlier())<option value="${backup.piece().toString()}" selected="${backup.equals(model.older())}">${label.apply(backup)}</option>@endfor
  </select></div><button class="btn">Compare</button></form>
<p><b class="path">${model.path()}</b>: ${model.summary()}</p>
@if(!model.list().changes().isEmpty())
  <ul class="tree" data-shown>
    @for(var change : model.list().changes())
      <li><b aria-hidden="true">${change.kind().equals("added") ? "+" : change.kind().equals("removed") ? "−" : "~"}</b><a href="${link.apply(change)}">@template.kit.i(change.folder() ? "folder" : "file")<span class="path">${change.path().equals(model.path()) ? change.path() : RestoreSelection.relativize(model.path(), change.path())}</span><span class="end">${change.kind()}${change.folder() ? "" : ", " + Sizes.of(change.bytes())}</span></a></li>
    @endfor
  </ul>
  <p class="note">Choose a name to restore it. @if(model.skip() > 0)<a href="${model.pageLink(address, model.skip() - BrowseApi.ChangeList.MOST)}">Previous ${BrowseApi.ChangeList.MOST}</a> @endif@if(model.list().more())<a href="${model.pageLink(address, model.skip() + BrowseApi.ChangeList.MOST)}">Next ${BrowseApi.ChangeList.MOST}</a>@endif</p>
@endif
