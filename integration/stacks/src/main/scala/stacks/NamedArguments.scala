package stacks

import io.pekkoraft.projection.View
import io.pekkoraft.projection.scaladsl.RaftProjection
import org.apache.pekko.projection.scaladsl.{Handler, SourceProvider}
import org.apache.pekko.projection.{Projection, ProjectionId}

/** The factories take Pekko's names of arguments. Scala 3.3 takes no names for the methods of a Java library. */
object NamedArguments {
  def withView(id: ProjectionId, source: SourceProvider[Long, String]): Projection[String] =
    RaftProjection.exactlyOnce(projectionId = id, sourceProvider = source, view = View.of(id.name, classOf[Long])) { (rows, word) =>
      rows.update(word, 0L, _ + 1)
    }

  def withHandler(id: ProjectionId, source: SourceProvider[Long, String], handler: Handler[String]): Projection[String] =
    RaftProjection.atLeastOnce(projectionId = id, sourceProvider = source, handler = () => handler)
}
