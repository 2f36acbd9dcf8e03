package io.pekkoraft.projection;

/**
 * A row of a {@link View} with its key.
 *
 * @param <R> the type of the rows
 */
public record ViewRow<R>(String key, R value) {}
