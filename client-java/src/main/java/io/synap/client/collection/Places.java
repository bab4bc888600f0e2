package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletionStage;

/**
 * Geospatial indexes. An index is a sorted set, so use {@link SortedSets} to remove or count members. Thread-safe,
 * immutable.
 */
public final class Places<V> {
    private static final Command GEOADD = Command.inSession("geospatial.geoadd");
    private static final Command GEOPOS = Command.repeatable("geospatial.geopos");
    private static final Command GEODIST = Command.repeatable("geospatial.geodist");
    private static final Command GEORADIUS = Command.repeatable("geospatial.georadius");

    /** Coordinates in degrees. A stored position is accurate to within a meter. */
    public record Position(double longitude, double latitude) {}

    /** A member that a search has found, with its distance from the center. */
    public record Found<V>(V member, Position position, double meters) {}

    private final CollectionCommandSender<V> commandSender;

    public Places(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Adds or moves a member. Returns whether it was added. */
    public CompletionStage<Boolean> put(String key, V member, Position position) {
        Arguments location = Arguments.none()
                .bytes("member", commandSender.encode(member))
                .fraction("lon", position.longitude())
                .fraction("lat", position.latitude());
        return commandSender.call(
                GEOADD,
                CollectionCommandSender.keyArguments(key).objects("locations", List.of(location)),
                result -> result.get("added").integer() > 0);
    }

    public CompletionStage<Optional<Position>> position(String key, V member) {
        return commandSender.call(
                GEOPOS,
                CollectionCommandSender.keyArguments(key).bytesList("members", List.of(commandSender.encode(member))),
                result -> {
                    Value point = result.get("coordinates").elements().get(0);
                    return point.isNull() ? Optional.empty() : Optional.of(positionOf(point));
                });
    }

    /** Returns the distance between two members in meters; empty if either is absent. */
    public CompletionStage<OptionalDouble> distance(String key, V one, V other) {
        return commandSender.call(
                GEODIST,
                CollectionCommandSender.keyArguments(key)
                        .bytes("member1", commandSender.encode(one))
                        .bytes("member2", commandSender.encode(other)),
                result -> CollectionCommandSender.scoreIfAny(result.get("distance")));
    }

    /** Returns up to {@code count} members within the radius, nearest first. */
    public CompletionStage<List<Found<V>>> near(String key, Position center, double meters, int count) {
        Arguments search = CollectionCommandSender.keyArguments(key)
                .fraction("center_lon", center.longitude())
                .fraction("center_lat", center.latitude())
                .fraction("radius", meters)
                .text("sort", "asc")
                .integer("count", count);
        return commandSender.call(
                GEORADIUS,
                search,
                result -> result.get("results").elements().stream()
                        .map(this::decodeMatch)
                        .toList());
    }

    private Found<V> decodeMatch(Value place) {
        return new Found<>(
                commandSender.decode(place.get("member")),
                positionOf(place.get("coord")),
                place.get("distance").fraction());
    }

    private static Position positionOf(Value point) {
        return new Position(point.get("lon").fraction(), point.get("lat").fraction());
    }
}
