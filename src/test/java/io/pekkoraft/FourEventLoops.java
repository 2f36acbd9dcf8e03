package io.pekkoraft;

import com.typesafe.config.ConfigFactory;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Gives each node of the annotated test class four event loops for its TCP transport, as a node has
 * on a machine with eight cores. On the two cores of a CI machine, a node would have only one event
 * loop, which hides races between groups. About half of the tests with real nodes have this
 * annotation. If the system property {@link TestMatrix#EVENT_LOOPS} is set for the test run, its
 * value takes precedence.
 */
@ExtendWith(FourEventLoops.SystemProperty.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface FourEventLoops {

  /** Sets the property while the class runs. */
  final class SystemProperty implements BeforeAllCallback, AfterAllCallback {
    private static final boolean IS_GIVEN = System.getProperty(TestMatrix.EVENT_LOOPS) != null;

    @Override
    public void beforeAll(ExtensionContext context) {
      if (!IS_GIVEN) {
        System.setProperty(TestMatrix.EVENT_LOOPS, "4");
        ConfigFactory.invalidateCaches();
      }
    }

    @Override
    public void afterAll(ExtensionContext context) {
      if (!IS_GIVEN) {
        System.clearProperty(TestMatrix.EVENT_LOOPS);
        ConfigFactory.invalidateCaches();
      }
    }
  }
}
