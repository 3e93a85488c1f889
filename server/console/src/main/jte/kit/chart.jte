@import io.holdfast.web.page.StaticAssets
@param String label
@param java.util.List<? extends Number> seconds
@param java.util.List<? extends Number> values
@param boolean bars = false
<div class="chart" role="img" aria-label="${label}" data-chart="${bars ? "bars" : "line"}" data-x="${seconds.toString()}" data-y="${values.toString()}" data-script="${StaticAssets.url("uplot.js")}"></div>
