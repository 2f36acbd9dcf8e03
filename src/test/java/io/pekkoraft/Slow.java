package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test class that takes 3 s or more, or the few methods that make it so. {@code mvn test}
 * leaves it out unless {@code -Dtest} names it, and {@code mvn verify} runs it.
 */
@Tag(Slow.TAG)
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Slow {
  String TAG = "slow";
}
