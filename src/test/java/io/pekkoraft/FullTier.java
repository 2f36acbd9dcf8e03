package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks tests that take too long for {@code mvn verify}, and those that need other programs. They
 * run with {@code -Pfull}, with {@code -Pshort} as in CI, or when {@code -Dtest} names them.
 */
@Tag("full")
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface FullTier {}
