package io.pekkoraft.bench.results;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import java.awt.BasicStroke;
import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import java.text.NumberFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.ToIntFunction;
import org.jfree.chart.ChartFactory;
import org.jfree.chart.ChartUtils;
import org.jfree.chart.JFreeChart;
import org.jfree.chart.StandardChartTheme;
import org.jfree.chart.axis.LogAxis;
import org.jfree.chart.axis.NumberAxis;
import org.jfree.chart.labels.StandardCategoryItemLabelGenerator;
import org.jfree.chart.plot.PlotOrientation;
import org.jfree.chart.plot.XYPlot;
import org.jfree.chart.renderer.category.StandardBarPainter;
import org.jfree.chart.renderer.xy.XYLineAndShapeRenderer;
import org.jfree.data.category.CategoryDataset;
import org.jfree.data.category.DefaultCategoryDataset;
import org.jfree.data.xy.XYSeries;
import org.jfree.data.xy.XYSeriesCollection;

/**
 * The plots of a summary: one for each measured metric, except the number of failures. If a metric
 * was measured with several numbers of commands in flight, or with several sizes, its plot has a
 * line for each system, and otherwise a bar.
 */
public final class Plots {
  /** The palette of Okabe and Ito, which color-blind readers can tell apart. */
  private static final int[] COLORS = {
    0x0072B2, 0xD55E00, 0x009E73, 0xCC79A7, 0xE69F00, 0x56B4E9, 0x000000
  };

  private final Summary summary;

  public Plots(Summary summary) {
    this.summary = summary;
  }

  public void write(Path directory) throws IOException {
    for (var metric : Metric.values()) {
      var workloads = summary.workloads(metric);
      var writes = workloads.stream().filter(each -> each.operation() == Operation.WRITE).toList();
      if (workloads.isEmpty() || metric == Metric.FAILURES) {
        continue;
      }
      write(
          directory,
          metric,
          writes.size() > 1 ? lines(metric, writes) : bars(metric, workloads.get(0)));
    }
  }

  private static void write(Path directory, Metric metric, JFreeChart chart) throws IOException {
    ChartUtils.saveChartAsPNG(directory.resolve(metric.fileName()).toFile(), chart, 900, 520);
  }

  /** Writes a PNG file with a group of bars for each column, and a color for each row. */
  public static void writeBars(String title, CategoryDataset values, Path file) throws IOException {
    var chart = styled(ChartFactory.createBarChart(title, null, null, values));
    var renderer = chart.getCategoryPlot().getRenderer();
    for (var i = 0; i < values.getRowCount(); i++) {
      renderer.setSeriesPaint(i, new Color(COLORS[i % COLORS.length]));
    }
    renderer.setDefaultItemLabelGenerator(new StandardCategoryItemLabelGenerator());
    renderer.setDefaultItemLabelsVisible(true);
    chart.getCategoryPlot().getRangeAxis().setUpperMargin(0.1);
    ChartUtils.saveChartAsPNG(file.toFile(), chart, 1200, 460);
  }

  private JFreeChart lines(Metric metric, List<Workload> writes) {
    var bySize = writes.stream().map(Workload::payloadBytes).distinct().count() > 1;
    ToIntFunction<Workload> x = bySize ? Workload::payloadBytes : Workload::inFlight;
    var lines = new XYSeriesCollection();
    summary.systems().stream()
        .map(system -> line(system, metric, writes, x))
        .filter(line -> !line.isEmpty())
        .forEach(lines::addSeries);
    var renderer = new XYLineAndShapeRenderer();
    var plot =
        new XYPlot(
            lines,
            logarithmic(bySize ? "size of a command, bytes" : "commands in flight"),
            logarithmic(null),
            renderer);
    // Only powers of two have labels, so the scale begins and ends with one.
    var values = plot.getRangeAxis();
    values.setRange(
        Math.scalb(1.0, Math.getExponent(values.getLowerBound())),
        Math.scalb(2.0, Math.getExponent(values.getUpperBound())));
    var chart = styled(new JFreeChart(metric.title(), plot));
    for (var i = 0; i < lines.getSeriesCount(); i++) {
      renderer.setSeriesPaint(i, new Color(COLORS[i % COLORS.length]));
      renderer.setSeriesStroke(i, new BasicStroke(2));
    }
    return chart;
  }

  XYSeries line(String system, Metric metric, List<Workload> writes, ToIntFunction<Workload> x) {
    var line = new XYSeries(system);
    for (var workload : writes) {
      summary
          .spread(system, workload, metric)
          .filter(spread -> spread.median() > 0) // The scale is logarithmic.
          .ifPresent(spread -> line.add(x.applyAsInt(workload), spread.median()));
    }
    return line;
  }

  private static LogAxis logarithmic(String label) {
    var axis = new LogAxis(label);
    axis.setBase(2);
    axis.setStandardTickUnits(NumberAxis.createIntegerTickUnits());
    axis.setNumberFormatOverride(NumberFormat.getInstance(Locale.ROOT));
    return axis;
  }

  private JFreeChart bars(Metric metric, Workload workload) {
    var bars = new DefaultCategoryDataset();
    for (var system : summary.systems()) {
      summary
          .spread(system, workload, metric)
          .ifPresent(spread -> bars.addValue(spread.median(), "median", system));
    }
    var chart =
        styled(
            ChartFactory.createBarChart(
                metric.title() + ": " + workload.title(), null, null, bars));
    chart.removeLegend();
    chart.getCategoryPlot().setOrientation(PlotOrientation.HORIZONTAL);
    chart.getCategoryPlot().getRenderer().setSeriesPaint(0, new Color(COLORS[0]));
    return chart;
  }

  private static JFreeChart styled(JFreeChart chart) {
    var theme = new StandardChartTheme("plain");
    theme.setPlotBackgroundPaint(Color.WHITE);
    theme.setDomainGridlinePaint(Color.LIGHT_GRAY);
    theme.setRangeGridlinePaint(Color.LIGHT_GRAY);
    theme.setBarPainter(new StandardBarPainter());
    theme.apply(chart);
    return chart;
  }
}
