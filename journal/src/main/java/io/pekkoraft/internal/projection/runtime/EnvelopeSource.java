package io.pekkoraft.internal.projection.runtime;

import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.internal.store.plugin.PluginStore;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.projection.OffsetVerification;
import org.apache.pekko.projection.javadsl.SourceProvider;
import org.apache.pekko.projection.javadsl.VerifiableSourceProvider;
import org.apache.pekko.stream.javadsl.Source;
import scala.Function0;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * A common representation of Pekko's Java and Scala {@code SourceProvider}, so that the code that
 * runs a projection does not have to distinguish between the two APIs. It also holds the options
 * that determine how an instance of the projection starts. A projection has one instance for each
 * {@code ProjectionId}.
 *
 * @param provider the source provider that the application has passed
 * @param open opens the stream of envelopes, given a function that reads the stored offset
 * @param initialOffset supplies the offset at which an instance starts if it has never stored an
 *     offset. It is ignored if the projection was rebuilt, that is, restarted from the beginning of
 *     its source
 * @param acceptsGap true if an instance may start even though some events that it would have to
 *     read have been deleted and are no longer stored
 */
public record EnvelopeSource<O, E>(
    Object provider,
    Function<Supplier<CompletionStage<Optional<O>>>, CompletionStage<Source<E, NotUsed>>> open,
    Function<E, O> offsetOf,
    ToLongFunction<E> creationTimeOf,
    Function<O, OffsetVerification> verify,
    Optional<Supplier<CompletionStage<Optional<O>>>> initialOffset,
    boolean acceptsGap) {

  @SuppressWarnings("unchecked") // A provider verifies offsets of its own offset type.
  public static <O, E> EnvelopeSource<O, E> ofJava(SourceProvider<O, E> provider) {
    if (provider instanceof WithStart<O, E> wrapped) {
      return wrapped.source;
    }
    return new EnvelopeSource<>(
        provider,
        provider::source,
        provider::extractOffset,
        provider::extractCreationTime,
        provider instanceof VerifiableSourceProvider<?, ?> it
            ? ((VerifiableSourceProvider<O, E>) it)::verifyOffset
            : EnvelopeSource::accept,
        Optional.empty(),
        false);
  }

  public static <O, E> EnvelopeSource<O, E> ofScala(
      org.apache.pekko.projection.scaladsl.SourceProvider<O, E> provider) {
    if (provider instanceof WithStart<O, E> wrapped) {
      return wrapped.source;
    }
    return new EnvelopeSource<>(
        provider,
        offset ->
            PayloadCodec.toJava(
                    provider.source(() ->
                        PluginStore.toScala(offset.get().thenApply(OptionConverters::toScala))))
                .thenApply(Source::fromGraph),
        provider::extractOffset,
        provider::extractCreationTime,
        provider instanceof org.apache.pekko.projection.scaladsl.VerifiableSourceProvider<O, E> it
            ? offset -> it.verifyOffset(offset)
            : EnvelopeSource::accept,
        Optional.empty(),
        false);
  }

  private static OffsetVerification accept(Object offset) {
    return OffsetVerification.verificationSuccess();
  }

  public WithStart<O, E> withInitialOffset(Supplier<CompletionStage<Optional<O>>> offset) {
    return new WithStart<>(
        new EnvelopeSource<>(
            provider, open, offsetOf, creationTimeOf, verify, Optional.of(offset), acceptsGap));
  }

  public WithStart<O, E> acceptingGap() {
    return new WithStart<>(
        new EnvelopeSource<>(
            provider, open, offsetOf, creationTimeOf, verify, initialOffset, true));
  }

  /**
   * The source provider that {@code withInitialOffset} and {@code acceptingGap} return. It only
   * carries these options to the projection, and cannot be opened itself, because only the
   * projection can distinguish a new instance from an instance that has run before.
   */
  public static final class WithStart<O, E> extends SourceProvider<O, E>
      implements org.apache.pekko.projection.scaladsl.SourceProvider<O, E> {
    private static final String MISUSE =
        "Pass the result of withInitialOffset or acceptingGap directly to a factory of"
            + " RaftProjection.";

    private final EnvelopeSource<O, E> source;

    private WithStart(EnvelopeSource<O, E> source) {
      this.source = source;
    }

    @Override
    public CompletionStage<Source<E, NotUsed>> source(
        Supplier<CompletionStage<Optional<O>>> offset) {
      throw new IllegalStateException(MISUSE);
    }

    @Override
    public Future<org.apache.pekko.stream.scaladsl.Source<E, NotUsed>> source(
        Function0<Future<Option<O>>> offset) {
      throw new IllegalStateException(MISUSE);
    }

    @Override
    public O extractOffset(E envelope) {
      return source.offsetOf.apply(envelope);
    }

    @Override
    public long extractCreationTime(E envelope) {
      return source.creationTimeOf.applyAsLong(envelope);
    }
  }
}
