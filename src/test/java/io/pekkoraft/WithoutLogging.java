package io.pekkoraft;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/** Disables logging for tests whose simulated faults would log many errors. */
public final class WithoutLogging implements BeforeEachCallback, AfterEachCallback {
  private final Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  private final Level originalLevel = root.getLevel();

  @Override
  public void beforeEach(ExtensionContext context) {
    root.setLevel(Level.OFF);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    root.setLevel(originalLevel);
  }
}
