package io.pekkoraft;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test as part of the full tier: the tests that a plain {@code mvn verify} omits because
 * they take too long or need external programs. These tests run with {@code -Pfull}, with {@code
 * -Pfull,short} (as in CI), or when {@code -Dtest} names them.
 */
@Tag("full")
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface FullTier {}
