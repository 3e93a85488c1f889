@param io.holdfast.node.console.Visit visit
@param String model
@template.kit.cli(model)
