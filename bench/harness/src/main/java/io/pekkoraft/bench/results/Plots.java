package io.pekkoraft.bench.results;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import org.jfree.chart.ChartFactory;
import org.jfree.chart.ChartUtils;
import org.jfree.chart.JFreeChart;
import org.jfree.chart.StandardChartTheme;
import org.jfree.chart.labels.StandardCategoryItemLabelGenerator;
import org.jfree.chart.renderer.category.StandardBarPainter;
import org.jfree.data.category.CategoryDataset;

/** Bar charts of results. */
public final class Plots {
  /** The palette of Okabe and Ito, which color-blind readers can tell apart. */
  private static final int[] COLORS = {
    0x0072B2, 0xD55E00, 0x009E73, 0xCC79A7, 0xE69F00, 0x56B4E9, 0x000000
  };

  private Plots() {}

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
