package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the declared RPCs against recorded exchanges. The file {@code shard-group-rpcs.txt} describes its format. */
final class ShardGroupRpcGoldenTest {
    private static final Path SOURCES = Path.of("src/main/java");
    private static final Path GOLDEN = Path.of("src/test/resources/shard-group-rpcs.txt");
    private static final Pattern DECLARATION = Pattern.compile("\\b(ShardGroupRpc|ScatterRpc)\\s*\\.(<.*>)?of\\(");
    private static final Pattern RPC_USE =
            Pattern.compile("\\b(ShardGroupRpc|ScatterRpc|ShardLeaderClient|\\w+Rpcs\\.)");
    private static final HexFormat HEX = HexFormat.of();

    private static final Map<String, ShardGroupRpc<?, ?>> RPCS = new TreeMap<>();
    private static final Set<String> USERS_OF_STREAMS = new TreeSet<>();

    record Exchange(String name, String requestHex, String request, String responseHex, String response) {
        @Override
        public String toString() {
            return name;
        }
    }

    @BeforeAll
    static void scanSources() throws Exception {
        try (Stream<Path> files = Files.walk(SOURCES)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".java")).toList()) {
                String source = Files.readString(file);
                String className =
                        SOURCES.relativize(file).toString().replace(".java", "").replace(File.separatorChar, '.');
                if (source.contains("Rpc")
                        && !className.equals(ScatterRpc.class.getName())
                        && DECLARATION.matcher(source).find()) {
                    assertThat(className).as("a class that declares RPCs").endsWith("Rpcs");
                    addDeclarations(Class.forName(className));
                }
                if (source.contains("import java.io.Data")
                        && RPC_USE.matcher(source).find()) {
                    USERS_OF_STREAMS.add(className);
                }
            }
        }
    }

    private static void addDeclarations(Class<?> holder) throws IllegalAccessException {
        for (Field field : holder.getDeclaredFields()) {
            field.setAccessible(true);
            Object value =
                    field.get(null) instanceof ScatterRpc<?, ?> scattered ? scattered.perGroup() : field.get(null);
            if (value instanceof ShardGroupRpc<?, ?> rpc) {
                assertThat(RPCS.put(rpc.name(), rpc))
                        .as("a second declaration of '%s'", rpc.name())
                        .isNull();
            }
        }
    }

    static List<Exchange> exchanges() throws IOException {
        return Files.readAllLines(GOLDEN).stream()
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .gather(Gatherers.windowFixed(5))
                .map(lines -> new Exchange(lines.get(0), lines.get(1), lines.get(2), lines.get(3), lines.get(4)))
                .toList();
    }

    @Test
    void everyDeclaredRpcHasGoldenBytesOfASuccessfulCall() throws IOException {
        assertThat(exchanges())
                .filteredOn(exchange -> !exchange.response().startsWith("throws "))
                .extracting(Exchange::name)
                .hasSameElementsAs(RPCS.keySet());
    }

    @Test
    void onlyCodecsUseDataStreams() {
        assertThat(USERS_OF_STREAMS).isNotEmpty().allMatch(name -> name.endsWith("Rpcs") || name.endsWith("Codec"));
    }

    @ParameterizedTest
    @MethodSource("exchanges")
    void recordedBytesDecodeToTheirFieldsAndEncodeToTheSameBytes(Exchange golden) throws IOException {
        assertThat(replay(golden.requestHex(), golden.responseHex()))
                .usingRecursiveComparison()
                .isEqualTo(golden);
    }

    @Test
    void noRpcNeedsLessThanTheLowestFeatureLevelOrMoreThanTheHighest() {
        assertThat(RPCS.values())
                .allSatisfy(rpc -> assertThat(rpc.featureLevel()).isBetween(FeatureLevel.MIN, FeatureLevel.MAX));
    }

    /** A member of 1.2 sends this form until it has polled all groups. */
    @Test
    void partitionStatsOmitTheHistoryFieldsUnlessTheyAreRequested() throws IOException {
        Exchange golden = first("read partition stats");
        int secondEntryBytes = 86;
        String request = cut(golden.requestHex(), 1);
        String response = cut(golden.responseHex(), secondEntryBytes + 2 * Long.BYTES);

        Exchange older = replay(request, response);

        assertThat(older.response()).contains("memoryBytes=0), sealedBytes=0)");
        assertThat(List.of(older.requestHex(), older.responseHex())).containsExactly(request, response);
    }

    @Test
    void trailingFieldsOfNewerVersionsAreIgnored() throws IOException {
        Exchange golden = exchanges().stream()
                .filter(exchange -> exchange.response().endsWith("windowChunks=16)"))
                .findFirst()
                .orElseThrow();

        assertThat(replay(golden.requestHex() + "0102", golden.responseHex() + "0304"))
                .isEqualTo(golden);
    }

    @Test
    void requestWithoutARequiredFieldIsRejected() throws IOException {
        Exchange golden = first("move shard");

        assertThatThrownBy(() -> replay(cut(golden.requestHex(), Integer.BYTES), golden.responseHex()))
                .hasMessageContainingAll("'move shard' lacks a field", "version 1.2");
    }

    @Test
    void statusWithoutAFeatureLevelIsRejected() throws IOException {
        Exchange golden = first("state");

        assertThat(replay(golden.requestHex(), cut(golden.responseHex(), Integer.BYTES + Long.BYTES))
                        .response())
                .contains("'state' lacks a field", "version 1.2");
    }

    private static Exchange first(String name) throws IOException {
        return exchanges().stream()
                .filter(exchange -> exchange.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static String cut(String hex, int bytes) {
        return hex.substring(0, hex.length() - 2 * bytes);
    }

    /** Decodes an exchange, and encodes it again. */
    private static Exchange replay(String requestHex, String responseHex) throws IOException {
        byte[] request = HEX.parseHex(requestHex);
        ShardGroupRpcCodec.Header header = ShardGroupRpcCodec.decodeHeader(request);
        return replay(Objects.requireNonNull(RPCS.get(header.rpcName())), header, request, HEX.parseHex(responseHex));
    }

    private static <Q, R> Exchange replay(
            ShardGroupRpc<Q, R> rpc, ShardGroupRpcCodec.Header header, byte[] requestBytes, byte[] responseBytes)
            throws IOException {
        Q request = ShardGroupRpcCodec.decodeRequest(rpc, requestBytes);
        byte[] encoded;
        String decoded;
        try {
            R response = ShardGroupRpcCodec.decodeResponse(rpc, request, responseBytes);
            encoded = ShardGroupRpcCodec.encodeResponse(rpc, request, response);
            decoded = describe(response);
        } catch (SynapException e) {
            encoded = ShardGroupRpcCodec.encodeError(e);
            decoded = "throws " + describe(e);
        } catch (IOException e) {
            encoded = ShardGroupRpcCodec.encodeFailure(e);
            decoded = "throws " + e.getClass().getSimpleName() + " " + e.getMessage();
        }
        return new Exchange(
                rpc.name(),
                HEX.formatHex(ShardGroupRpcCodec.encodeRequest(header, rpc, request)),
                header.senderGroup() + " to " + header.targetGroup() + ": " + describe(request),
                HEX.formatHex(encoded),
                decoded);
    }

    /** Names each field, because a round trip alone does not detect two swapped fields of the same type. */
    private static String describe(@Nullable Object value) {
        return switch (value) {
            case null -> "null";
            case byte[] bytes -> describe(Bytes.of(bytes));
            case long[] numbers -> Arrays.toString(numbers);
            case Bytes bytes -> describe(new String(bytes.toArray(), StandardCharsets.ISO_8859_1));
            case String text -> "'" + text.replaceAll("[^ -~]", ".") + "'";
            case NoBody _ -> "no body";
            case Enum<?> constant -> constant.name();
            case SynapException error -> error.code() + " " + error.getMessage();
            case Optional<?> optional ->
                optional.map(ShardGroupRpcGoldenTest::describe).orElse("absent");
            case Map<?, ?> map -> describe(map.entrySet());
            case Map.Entry<?, ?> entry -> describe(entry.getKey()) + "=" + describe(entry.getValue());
            case Collection<?> elements ->
                elements.stream().map(ShardGroupRpcGoldenTest::describe).collect(Collectors.joining(", ", "[", "]"));
            default -> value.getClass().getName().startsWith("io.synap.") ? describeFields(value) : value.toString();
        };
    }

    private static String describeFields(Object value) {
        StringJoiner text = new StringJoiner(", ", "(", ")");
        for (Field field : value.getClass().getDeclaredFields()) {
            // A forwarded pub/sub message reads the clock when it is decoded.
            if (!Modifier.isStatic(field.getModifiers()) && !field.getName().equals("createdNanos")) {
                field.setAccessible(true);
                try {
                    text.add(field.getName() + "=" + describe(field.get(value)));
                } catch (IllegalAccessException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
        return text.toString();
    }
}
