@param java.util.List<io.holdfast.node.console.ConsoleMenu.Item> model
@for(var item : model)
  <li><a href="${item.path()}">@template.kit.i(item.icon())${item.name()}</a></li>
@endfor
