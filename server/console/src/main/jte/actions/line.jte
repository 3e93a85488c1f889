@param io.holdfast.node.console.ConsoleRequest visit
@param String model
@template.kit.cli(model)
