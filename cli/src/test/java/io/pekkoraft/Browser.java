package io.pekkoraft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.logging.Level;
import org.openqa.selenium.By;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;
import org.openqa.selenium.support.ui.WebDriverWait;

/**
 * Controls a headless Chromium or Chrome browser for tests. If the browser or its driver is not
 * installed, the test is skipped, except in CI, where the test fails.
 */
public final class Browser implements AutoCloseable {
  /** A viewport that is narrower than this emulates a mobile device. */
  private static final int MIN_DESKTOP_WIDTH_PIXELS = 600;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_READS = 20;

  private final ChromeDriver driver;

  private Browser(ChromeDriver driver) {
    this.driver = driver;
  }

  public static Browser open() {
    var chromium = Programs.require("chromium", "chromium", "google-chrome").toFile();
    var chromedriver = Programs.require("chromium-driver", "chromedriver").toFile();
    var logs = new LoggingPreferences();
    logs.enable(LogType.BROWSER, Level.ALL);
    var options = new ChromeOptions();
    options.setBinary(chromium);
    options.setCapability("goog:loggingPrefs", logs);
    options.addArguments(
        "--headless=new",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--no-first-run",
        "--hide-scrollbars",
        "--disable-quic",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync");
    var service =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(chromedriver)
            .usingAnyFreePort()
            .build();
    var browser = new Browser(new ChromeDriver(service, options));
    browser.resize(1280, 900);
    return browser;
  }

  public void visit(String url) {
    driver.get(url);
  }

  public void resize(int width, int height) {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of(
            "width",
            width,
            "height",
            height,
            "deviceScaleFactor",
            1,
            "mobile",
            width < MIN_DESKTOP_WIDTH_PIXELS));
  }

  /** Sets the system's color scheme: {@code light} or {@code dark}. */
  public void preferColors(String scheme) {
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  /** Saves a picture of the whole page, if the property {@code screenshots} names a directory. */
  public void saveScreenshot(String name) {
    var directory = System.getProperty("screenshots");
    if (directory == null) {
      return;
    }
    var area =
        run(
            "const { scrollWidth: width, scrollHeight: height } = document.documentElement; return"
                + " { x: 0, y: 0, width, height, scale: 1 }");
    var png =
        driver.executeCdpCommand(
            "Page.captureScreenshot", Map.of("captureBeyondViewport", true, "clip", area));
    try {
      Files.write(
          Files.createDirectories(Path.of(directory)).resolve(name + ".png"),
          Base64.getDecoder().decode((String) png.get("data")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public WebElement find(String css) {
    return driver.findElement(By.cssSelector(css));
  }

  public int count(String css) {
    return driver.findElements(By.cssSelector(css)).size();
  }

  public String text(String css) {
    return read(css, WebElement::getText);
  }

  /** Reads from an element, and looks it up again if the page has redrawn it meanwhile. */
  public <T> T read(String css, Function<WebElement, T> property) {
    for (var attempt = 1; ; attempt++) {
      try {
        return property.apply(find(css));
      } catch (StaleElementReferenceException redrawn) {
        if (attempt == MAX_READS) {
          throw redrawn;
        }
      }
    }
  }

  /** Clicks an element. Retries while the element is missing, disabled or being redrawn. */
  public void click(String css) {
    whenEnabled(css, "arguments[0].click(); return true;");
  }

  /** Gives an element the keyboard focus and clicks it, as the Enter key does. */
  public void press(String css) {
    whenEnabled(css, "arguments[0].focus(); arguments[0].click(); return true;");
  }

  private void whenEnabled(String css, String script) {
    var guard =
        "if (arguments[0].matches(':disabled, [aria-disabled=true], [aria-busy=true]')) return"
            + " false;";
    await(css + " is enabled", () -> run(guard + script, find(css)));
  }

  public boolean hasFocus(String css) {
    return (Boolean) run("return document.activeElement.matches(arguments[0])", css);
  }

  /**
   * Sends an element the second click of a double click, and the Enter of a key that is held down.
   * The caller waits for the effect of the first click, as if the page were faster than the user.
   *
   * @return the URLs of the requests, other than GET, that the page has sent in response
   */
  public List<?> repeatPress(String css) {
    whenEnabled(
        css,
        """
        arguments[0].scrollIntoView({ block: 'center' });
        const original = window.fetch;
        window.changes = [];
        window.fetch = (url, options) => {
          if ((options?.method ?? 'GET') !== 'GET') changes.push(url);
          return original(url, options);
        };
        return true;
        """);
    var bounds = boundsOf(css);
    var x = ((Number) bounds.get("left")).doubleValue() + 5;
    var y = ((Number) bounds.get("top")).doubleValue() + 5;
    for (var type : List.of("mousePressed", "mouseReleased")) {
      driver.executeCdpCommand(
          "Input.dispatchMouseEvent",
          Map.of("type", type, "x", x, "y", y, "button", "left", "clickCount", 2));
    }
    driver.executeCdpCommand(
        "Input.dispatchKeyEvent",
        Map.of("type", "keyDown", "key", "Enter", "text", "\r", "autoRepeat", true));
    return (List<?>) run("return window.changes");
  }

  private Map<?, ?> boundsOf(String css) {
    return (Map<?, ?>) run("return arguments[0].getBoundingClientRect().toJSON()", find(css));
  }

  /** Runs {@code steps} in a new tab, which is closed afterwards. */
  public void inNewTab(Runnable steps) {
    var first = driver.getWindowHandle();
    driver.switchTo().newWindow(WindowType.TAB);
    try {
      steps.run();
    } finally {
      driver.close();
      driver.switchTo().window(first);
    }
  }

  /** Returns by how many pixels the page is wider than the screen. */
  public long overflow() {
    return (Long)
        run("const root = document.documentElement; return root.scrollWidth - root.clientWidth");
  }

  /** Taps an element, at the given offset in pixels from its upper left corner. */
  public void tap(String css, int offsetX, int offsetY) {
    run("arguments[0].scrollIntoView({ block: 'center' })", find(css));
    var bounds = boundsOf(css);
    var x = ((Number) bounds.get("left")).doubleValue() + offsetX;
    var y = ((Number) bounds.get("top")).doubleValue() + offsetY;
    driver.executeCdpCommand(
        "Input.dispatchTouchEvent",
        Map.of("type", "touchStart", "touchPoints", List.of(Map.of("x", x, "y", y))));
    driver.executeCdpCommand(
        "Input.dispatchTouchEvent", Map.of("type", "touchEnd", "touchPoints", List.of()));
  }

  public Object run(String script, Object... arguments) {
    return driver.executeScript(script, arguments);
  }

  public interface Condition {
    /** Returns true if the condition holds, and anything else if it does not. */
    Object holds();
  }

  /**
   * Waits until the condition holds. A check that fails because an element is missing or was
   * redrawn is repeated.
   */
  public void await(String description, Condition condition) {
    new WebDriverWait(driver, TIMEOUT, Duration.ofMillis(50))
        .ignoring(WebDriverException.class)
        .withMessage(description)
        .until(page -> Boolean.TRUE.equals(condition.holds()));
  }

  /** Removes and returns the errors and warnings that the browser has logged. */
  public List<String> drainErrors() {
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .filter(entry -> entry.getLevel().intValue() >= Level.WARNING.intValue())
        .map(Object::toString)
        .toList();
  }

  @Override
  public void close() {
    driver.quit();
  }
}
