package io.pekkoraft.internal.core.common.digest;

import io.pekkoraft.internal.core.common.digest.StateDigest.Digester;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The digests of a state's fields at one moment, which reveal a later change of those fields. */
public final class StateImage<S> {
  private final S state;
  private final Digester<S> digester;
  private final OptionalLong digest;
  private final List<DigestGenerator> generators;

  public StateImage(S state, Digester<S> digester) throws IOException {
    var details = new StateDigest.Details(true);
    this.state = state;
    this.digester = digester;
    this.digest = details.collect(state, digester);
    this.generators = details.generators();
  }

  /** Returns false if the state has no digest, for example because it is too large. */
  public boolean isComplete() {
    return digest.isPresent();
  }

  /** Returns the approximate number of bytes that were read. */
  public long size() {
    return generators.stream().mapToLong(DigestGenerator::size).sum();
  }

  /** Returns false if no change of a state of this class can ever be detected. */
  public boolean mayChange() {
    return generators.stream().anyMatch(generator -> !generator.schema().isImmutable());
  }

  /** Returns the name of a field whose content has changed, such as {@code Cart.items}. */
  public Optional<String> changedField() throws IOException {
    if (digest.isEmpty() || digester.digest(state).equals(digest)) {
      return Optional.empty();
    }
    for (DigestGenerator generator : generators) {
      Optional<String> field = generator.changedField();
      if (field.isPresent()) {
        return field;
      }
    }
    return Optional.of("the " + state.getClass().getSimpleName());
  }
}
