package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test class that takes 3 seconds or more, or the few methods that make a class that slow.
 * {@code mvn test} omits the marked tests unless {@code -Dtest} names them, and {@code mvn verify}
 * runs them.
 */
@Tag(Slow.TAG)
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Slow {
  String TAG = "slow";
}
