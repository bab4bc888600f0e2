package io.synap.conformance;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.type.TypeFactory;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.codec.JsonCodec;
import io.synap.client.error.InvalidRequestException;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.transport.Caller;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A value of the conformance suite with the codec that a program would use for it. Immutable. */
record EchoValue<T>(T value, Codec<T> codec) {
    static final Map<String, Object> NATIVES = Map.of(
            "ByteBuffer",
            ByteBuffer.wrap(new byte[] {1, -1, 3}, 1, 2),
            "short[]",
            new short[] {-1, 256},
            "BigDecimal",
            new BigDecimal("0.10000000000000000000010"),
            "float",
            0.1f,
            "char",
            '\ud800',
            "Set",
            Set.of("a", "b"),
            "UUID",
            new UUID(1, 2),
            "Duration",
            Duration.ofNanos(1));

    private static final TypeFactory TYPES = TypeFactory.defaultInstance();

    /** JSON's null stands for itself, which the client must refuse. */
    @SuppressWarnings("NullAway")
    static EchoValue<?> of(JsonNode tagged) {
        Object value = valueOf(tagged);
        if (value instanceof String text) {
            return new EchoValue<>(text, Codec.text());
        }
        if (value instanceof byte[] bytes) {
            return new EchoValue<>(bytes, Codec.bytes());
        }
        return new EchoValue<>(value, JsonCodec.of(new TypeReference<Object>() {
            @Override
            public Type getType() {
                return typeOf(value);
            }
        }));
    }

    private static @Nullable Object valueOf(JsonNode tagged) {
        if (tagged.isArray()) {
            List<@Nullable Object> list = new ArrayList<>();
            tagged.forEach(each -> list.add(valueOf(each)));
            return list;
        }
        if (!tagged.isObject()) {
            return tagged.isBoolean() ? (Object) tagged.asBoolean() : tagged.textValue();
        }
        String tag = tagged.fieldNames().next();
        JsonNode content = tagged.path(tag);
        return switch (tag) {
            case "int" -> new BigInteger(content.asText());
            case "float" -> Double.valueOf(content.asText());
            case "bytes" -> HexFormat.of().parseHex(content.asText());
            case "native" -> NATIVES.get(content.asText());
            default -> {
                Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
                content.forEach(pair -> map.put(valueOf(pair.path(0)), valueOf(pair.path(1))));
                yield map;
            }
        };
    }

    /** The type that a program would declare, because Java's codecs read by type. */
    private static JavaType typeOf(@Nullable Object value) {
        if (value == null) {
            return TYPES.constructType(Object.class);
        }
        if (value instanceof List<?> list) {
            return TYPES.constructCollectionType(List.class, commonType(list));
        }
        if (value instanceof Set<?> set) {
            return TYPES.constructCollectionType(Set.class, commonType(set));
        }
        if (value instanceof Map<?, ?> map) {
            return TYPES.constructMapType(Map.class, commonType(map.keySet()), commonType(map.values()));
        }
        return TYPES.constructType(value instanceof ByteBuffer ? ByteBuffer.class : value.getClass());
    }

    private static JavaType commonType(Collection<?> values) {
        List<JavaType> types = values.stream().map(EchoValue::typeOf).distinct().toList();
        return types.size() == 1 ? types.get(0) : typeOf(null);
    }

    /** @param opened gets a permit when a subscription is open */
    String echo(SynapClient synap, String via, String name, Semaphore opened) {
        return switch (via) {
            case "key" ->
                compare(
                        () -> synap.kv(codec).set(name, value),
                        () -> synap.kv(codec).blocking().get(name).orElseThrow());
            case "list" ->
                compare(
                        () -> synap.lists(codec).addLast(name, List.of(value)),
                        () -> Caller.await(synap.lists(codec).removeFirst(name, 1))
                                .get(0));
            case "queue" ->
                compare(
                        () -> synap.queues(codec).publish(name, value),
                        () -> synap.queues(codec)
                                .blocking()
                                .receive(name)
                                .orElseThrow()
                                .payload());
            case "room" ->
                compare(
                        () -> synap.rooms(codec).publish(name, value),
                        () -> synap.rooms(codec).blocking().get(name, 0).value());
            default -> {
                try (LiveItems<PubSubItem<T>> items =
                        Live.items(synap.pubsub(codec).subscribe(name))) {
                    opened.acquireUninterruptibly();
                    yield compare(
                            () -> synap.pubsub(codec).publish(name, value),
                            () -> ((PubSubItem.Message<T>) items.next()).payload());
                }
            }
        };
    }

    private String compare(Supplier<CompletionStage<?>> write, Supplier<T> read) {
        try {
            Caller.await(write.get());
        } catch (IllegalArgumentException | InvalidRequestException e) {
            return "refused";
        } catch (NullPointerException e) {
            return value == null ? "refused" : e.toString();
        }
        T back = read.get();
        boolean isEqual = (value instanceof List<?> list && back instanceof List<?> other)
                ? Arrays.deepEquals(list.toArray(), other.toArray())
                : Objects.deepEquals(value, back);
        return isEqual ? "equal" : Arrays.deepToString(new Object[] {back});
    }
}
