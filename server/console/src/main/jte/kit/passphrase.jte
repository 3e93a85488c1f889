@param io.holdfast.node.console.ConsoleRequest visit
<p class="warn">@template.kit.i("warn") Node ${visit.nodeInfo().node()} sees the passphrase, which opens every backup. It does not keep it; but whoever has broken into that node can. If in doubt, run the command on your own machine.</p>
