package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.server.Eventually;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No script can harm the server or another script. */
class ScriptLimitsTest {
    private static final RespTestServer SERVER = RespTestServer.onOneLoop();
    private static final int LONG_MILLIS = 60_000;
    private static final long BYTES = 8L << 20;

    /** A key in a different shard than {@link #OTHER_KEY}. */
    private static final String KEY = "a";

    private static final String OTHER_KEY = "b";

    /** Each collection only halves a stack that an earlier script has made large. */
    private static final String COLLECT = "for i = 1, 16 do collectgarbage() end ";

    private final RawRespConnection client = new RawRespConnection(SERVER.port());
    private final RawRespConnection other = new RawRespConnection(SERVER.port());

    ScriptLimitsTest() throws IOException {}

    @BeforeEach
    void reset() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, LONG_MILLIS, BYTES));
        client.call("FLUSHALL");
    }

    @AfterEach
    void nextScriptRuns() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, LONG_MILLIS, ScriptLimits.DEFAULTS.bytesMax()));
        try (client;
                other) {
            assertThat(eval("return redis.call('set', 'healthy', ('x'):rep(2))"))
                    .isEqualTo("+OK\r\n");
        }
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private String eval(String script) throws IOException {
        return client.call("EVAL", script, "1", KEY);
    }

    private void start(String... command) throws IOException {
        client.send(RawRespConnection.encode(List.of(command)));
    }

    private void awaitReply(String prefix, String... command) {
        Eventually.holds(() -> other.call(command).startsWith(prefix));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "while true do end",
                "while true do pcall(function() while true do end end) end",
                "local function f() while true do end end while true do xpcall(f, f) end",
                "coroutine.wrap(function() while true do coroutine.resume(coroutine.create(function() while true do"
                        + " end end)) end end)()",
                "local function f() return f() end f()",
                "while true do redis.pcall('get', KEYS[1]) pcall(redis.call, 'nope') end",
                "string.find(('a'):rep(40), ('a*'):rep(40) .. 'b')",
                "local t = {a = 1, b = 1, c = 1} for i = 1, 1e5 do t[i] = i end while true do table.insert(t, -999999,"
                        + " 1) end",
                "local code = 'local a return a' .. (' or a'):rep(2e5) while true do loadstring(code) end",
                "local s, t = ('a'):rep(1e6), {} for i = 1, 5e4 do t[i] = s end table.sort(t)"
            })
    void endlessScriptEndsAtTheTimeLimit(String script) throws IOException {
        client.call("SCRIPT", "LOAD", script);
        SERVER.scripts().setLimits(new ScriptLimits(30, LONG_MILLIS, ScriptLimits.DEFAULTS.bytesMax()));
        assertThat(eval(script)).startsWith("-ERR Script exceeded the time limit of 30 ms (scripts.time_millis_max)");
    }

    @Test
    void scriptThatReachesTheTimeLimitIsRolledBack() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(100, LONG_MILLIS, BYTES));
        assertThat(eval("while true do redis.call('set', KEYS[1], 1) for i = 1, 1e4 do end end"))
                .contains("scripts.time_millis_max");
        assertThat(client.call("EXISTS", KEY)).isEqualTo(":0\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local t = {} while true do t[#t + 1] = {} end",
                "local s = 'x' while true do s = s .. s end",
                "local s = 'x' while true do pcall(function() s = s .. s .. s .. s .. s .. s .. s .. s .. s .. s .. s"
                        + " end) end",
                "return string.rep('abc', 2^40)",
                "pcall(string.match, ('x'):rep(1e6), ('('):rep(32) .. '.*' .. (').'):rep(32))",
                "local t = {} while true do t[#t + 1] = coroutine.wrap(function() coroutine.yield(('x'):rep(2000) .."
                        + " #t) end) t[#t]() end",
                "local t = {('x'):rep(1000)} for i = 1, 60 do t = {t, t} end return t",
                "local t = {('x'):rep(1000)} for i = 1, 60 do t = {t, t} end return cjson.encode(t)",
                "local t = {('x'):rep(1000)} for i = 1, 14 do t = {t, t, t, t} end return cmsgpack.pack(t)"
            })
    void scriptExceedingMemoryLimitIsRolledBack(String script) throws IOException {
        assertThat(eval("redis.call('incr', KEYS[1]) " + script)).startsWith("-ERR Script exceeded the memory limit");
        assertThat(client.call("EXISTS", KEY)).isEqualTo(":0\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "local function f() return 1 + f() end return f()",
                "local function f() local _, e = pcall(f) error(e, 0) end f()",
                "local function f() coroutine.wrap(f)() end f()",
                "local function f() string.gsub('a', 'a', f) end f()",
                "local function f() table.sort({1, 2}, f) end f()",
                "local t = {} t[1] = t return t",
                "return loadstring(('('):rep(1e5))()",
                "return string.find(('a'):rep(3e4), ('a?'):rep(3e4))",
                "return cmsgpack.unpack(('\\145'):rep(1e5))",
                "return cmsgpack.unpack('\\129\\192\\1')",
                "return unpack({}, 0, 2^31 - 1)",
                "table.insert({}, -2^31, 1)",
                "return cjson.decode(('['):rep(2000))",
                "local t = {} t[1] = t local function f(n) return n == 0 and cjson.encode(t) or assert(select(2,"
                        + " assert(pcall(f, n - 1)))) end f(190)",
                "return os.time()",
                "return io",
                "return debug",
                "return package",
                "return newproxy(true)",
                "return getfenv(0)",
                "return assert(loadstring(string.dump(function() end)))",
                "getmetatable(_G).__index = {}",
                "return assert(loadstring('\\27Lua'))",
                "rawset(_G, 'x', 1)",
                "table.insert(redis, 1)",
                "getmetatable('').__index.len = nil",
                "getmetatable('').__index = nil",
                "select(2, pairs(redis)).call = nil"
            })
    void infiniteRecursionAndSandboxViolationsReturnErrors(String script) throws IOException {
        assertThat(eval(script)).contains("-ERR ").doesNotContain("internal");
    }

    @Test
    void scriptsCanUseServerCallAsAnAliasOfRedisCall() throws IOException {
        assertThat(eval("return server.call('incr', KEYS[1])")).isEqualTo(":1\r\n");
        String library = "#!lua name=valkey\n"
                + "server.register_function('count', function(keys) return server.call('incr', keys[1]) end)";
        assertThat(client.call("FUNCTION", "LOAD", library)).contains("valkey");
        assertThat(client.call("FCALL", "count", "1", KEY)).isEqualTo(":2\r\n");
        assertThat(client.call("FUNCTION", "DELETE", "valkey")).isEqualTo("+OK\r\n");
        assertThat(client.call("FUNCTION", "LOAD", "#!lua name=early\nserver.call('ping')"))
                .contains("nonexistent global variable 'call'");
    }

    @Test
    void cjsonAndGcSettingsDoNotLeakToTheNextScript() throws IOException {
        assertThat(eval("cjson.encode_number_precision(2) return cjson.encode(1.234)"))
                .contains("1.2\r");
        assertThat(eval("return cjson.encode(1.234)")).contains("1.234");
        eval(COLLECT + "collectgarbage('stop') collectgarbage('stop\\0')");
        assertThat(eval("local before = gcinfo() for i = 1, 5e4 do local t = {} end return gcinfo() - before < 2000"))
                .isEqualTo(":1\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "KEYS[1] = 'left'",
                "KEYS[2] = 'left'",
                "KEYS[1], KEYS['1'] = nil, 'left'",
                "ARGV.left = 1",
                "setmetatable(KEYS, {__index = {'left', 'left'}})"
            })
    void modifiedKeysAndArgvDoNotLeakToTheNextScript(String change) throws IOException {
        String show = "return cjson.encode({KEYS, ARGV, KEYS[2]})";
        client.call("SCRIPT", "LOAD", show);
        assertThat(eval(change)).isEqualTo("$-1\r\n");
        assertThat(other.call("EVAL", show, "1", OTHER_KEY)).isEqualTo("$10\r\n[[\"b\"],{}]\r\n");
    }

    @Test
    void pipelinedEvalsEachGetTheirOwnKeysAndArgvEvenIfLastRequestArrivesInParts() throws IOException {
        String script = "return (KEYS[1] or '-') .. (ARGV[1] or '-')";
        String last = RawRespConnection.encode(List.of("eval", script, "1", "e", "5"));
        client.send(RawRespConnection.encode(List.of("EVAL", script, "1", "a", "1"))
                + RawRespConnection.encode(List.of("EVAL", script, "1", "b", "2"))
                + RawRespConnection.encode(List.of("EVAL", script, "0", "3"))
                + RawRespConnection.encode(List.of("EVAL", script, "0"))
                + RawRespConnection.encode(List.of("EVAL", script, "1", "d"))
                + last.substring(0, last.length() - 10));
        for (String expected : List.of("a1", "b2", "-3", "--", "d-")) {
            assertThat(client.reply()).isEqualTo("$2\r\n" + expected + "\r\n");
        }
        client.send(last.substring(last.length() - 10));
        assertThat(client.reply()).isEqualTo("$2\r\ne5\r\n");
    }

    @Test
    void memoryOfCoroutineInTimedOutScriptIsFreed() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, 100, BYTES));
        client.call("MULTI");
        eval("coroutine.wrap(function() local t = {} for i = 1, 1e5 do t[i] = i end while true do end end)()");
        assertThat(client.call("EXEC")).contains("scripts.loop_time_millis_max");

        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, LONG_MILLIS, BYTES));
        assertThat(eval(COLLECT + "return gcinfo() < 1000")).isEqualTo(":1\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "while true do end",
                "pcall(function() while true do end end)",
                "xpcall(error, function() while true do end end)",
                "coroutine.wrap(function() pcall(function() while true do end end) end)()",
                "for _ in function() return 1 end do end",
                "while true do pcall(redis.call, 'nope') end",
                "local t = {} for i = 1, 2e4 do t[i] = i end table.sort(t, function() while true do end end)"
            })
    void otherClientsAreServedDuringALongScriptAndCanKillIt(String script) throws IOException {
        start("EVAL", script, "1", KEY);
        assertThat(other.call("SET", OTHER_KEY, "1")).isEqualTo("+OK\r\n");
        awaitReply("+OK", "SCRIPT", "KILL");
        assertThat(client.reply()).startsWith("-ERR Script killed by user with SCRIPT KILL");
    }

    @Test
    void scriptKillIsRefusedAfterScriptHasWrittenButOtherShardsStayAvailable() throws IOException {
        start(
                "EVAL",
                "redis.call('incr', KEYS[1]) while redis.call('pubsub', 'numsub', 'go')[2] == 0 do for i = 1, 1e4 do"
                        + " end end return redis.call('incr', KEYS[1])",
                "1",
                KEY);
        // Before its write it could be killed.
        Eventually.until(() -> SERVER.node().engine().keyCount() == 1);
        awaitReply("-UNKILLABLE", "SCRIPT", "KILL");
        assertThat(other.call("SET", OTHER_KEY, "1")).isEqualTo("+OK\r\n");
        try (RawRespConnection reader = new RawRespConnection(SERVER.port())) {
            reader.send(RawRespConnection.encode(List.of("GET", KEY)));
            other.call("SUBSCRIBE", "go");
            assertThat(client.reply()).isEqualTo(":2\r\n");
            assertThat(reader.reply()).isEqualTo("$1\r\n2\r\n");
        }
    }

    @Test
    void longRunningFunctionIsNotRestartedAndKeepsItsLibraryLocalVariables() throws IOException {
        client.call("FUNCTION", "LOAD", """
            #!lua name=once
            local calls = 0
            redis.register_function('once', function(keys, args)
              calls = calls + 1
              redis.call('incrby', keys[1], calls)
              while args[1] and redis.call('pubsub', 'numsub', args[1])[2] == 0 do end
              return redis.call('incrby', 'b', calls)
            end)\
            """);
        assertThat(client.call("FCALL", "once", "1", KEY)).isEqualTo(":1\r\n");
        start("FCALL", "once", "1", KEY, "continue");
        Eventually.holds(() -> other.call("FUNCTION", "STATS").contains("duration_ms"));
        try (RawRespConnection second = new RawRespConnection(SERVER.port())) {
            // It must not write to one key and then find the other held.
            second.send(RawRespConnection.encode(
                    List.of("EVAL", "return {redis.call('incr', 'b'), redis.call('incr', 'a')}", "0")));
            assertThat(other.call("SCRIPT", "LOAD", "return 'meanwhile'")).startsWith("$40");
            other.call("SUBSCRIBE", "continue");
            assertThat(client.reply()).isEqualTo(":3\r\n");
            assertThat(second.reply()).isEqualTo("*2\r\n:4\r\n:4\r\n");
        }
        assertThat(client.call("FCALL", "once", "1", KEY)).isEqualTo(":7\r\n");
    }

    @Test
    void timeSlicingOfScriptPreservesCoroutineResultsAndErrors() throws IOException {
        start("EVAL", """
            local function three(i) return i, nil, i + 1 end
            local next_values = coroutine.wrap(function()
              local own = coroutine.running()
              for i = 1, math.huge do
                assert(select(2, pcall(function() return coroutine.running() end)) == own)
                assert(coroutine.yield(three(i)) == i + 1)
              end
            end)
            local i = 0
            repeat
              i = i + 1
              local ok, a, b, c = pcall(function(...) return next_values(...) end, i)
              assert(ok and a == i and b == nil and c == i + 1 and coroutine.running() == nil)
              assert(not pcall(redis.call, 'nope') and not pcall(function() redis.call('nope') end))
              assert(not pcall(coroutine.yield))
            until redis.call('pubsub', 'numsub', 'enough')[2] == 1
            return 'same'\
            """, "0");
        // The loop answers each of these between two slices.
        for (int i = 0; i < 200; i++) {
            assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
        }
        other.call("SUBSCRIBE", "enough");
        assertThat(client.reply()).isEqualTo("$4\r\nsame\r\n");
    }

    @Test
    void collectableGarbageDoesNotTriggerTheMemoryLimit() throws IOException {
        assertThat(eval(COLLECT
                        + "local live = {} for i = 1, 5000 do live[i] = ('x'):rep(1000) .. i end for i"
                        + " = 1, 3e5 do local garbage = {i} end return #live"))
                .isEqualTo(":5000\r\n");
    }

    @Test
    void tableSortSortsALargeTable() throws IOException {
        assertThat(eval("local t = {} for i = 1, 20010 do t[i] = i * 7919 % 20011 end table.sort(t) for i = 1,"
                        + " 20010 do assert(t[i] == i) end return #t"))
                .isEqualTo(":20010\r\n");
    }

    @Test
    void scriptWithOverHalfAMillionWritesCompletesSuccessfully() throws IOException {
        assertThat(eval("for i = 1, 520000 do redis.call('incr', KEYS[1]) end return redis.call('get', KEYS[1])"))
                .isEqualTo("$6\r\n520000\r\n");
    }

    @Test
    void nonYieldingScriptIsStoppedAtTheEventLoopTimeLimit() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, 100, BYTES));
        assertThat(eval("return setmetatable({}, {__index = function() while true do end end}).x"))
                .contains("scripts.loop_time_millis_max");
    }

    @Test
    void scriptThatReachesTheEventLoopTimeLimitRollsBackItsTransaction() throws IOException {
        SERVER.scripts().setLimits(new ScriptLimits(LONG_MILLIS, 100, BYTES));
        client.call("MULTI");
        client.call("SET", OTHER_KEY, "1");
        eval("redis.call('incr', KEYS[1]) while true do end");

        assertThat(client.call("EXEC")).startsWith("-EXECABORT").contains("scripts.loop_time_millis_max");
        assertThat(client.call("EXISTS", KEY, OTHER_KEY)).isEqualTo(":0\r\n");
    }

    @Test
    void libraryCodeCannotAccessRedisCallOrKeysTableDuringFunctionLoad() throws IOException {
        eval("return 1");
        assertThat(other.call("FUNCTION", "LOAD", "#!lua name=x\nloadstring('redis.call(\"ping\")')()"))
                .contains("while a library is loaded");
        eval("return 1");
        assertThat(other.call("FUNCTION", "LOAD", "#!lua name=x\nloadstring('return KEYS')()"))
                .contains("nonexistent global variable 'KEYS'");
    }

    @Test
    void longFunctionAppearsInFunctionStatsAndCanBeKilled() throws IOException {
        client.call(
                "FUNCTION",
                "LOAD",
                "#!lua name=l\n--" + "x".repeat(100_000)
                        + "\nredis.register_function('spin', function() while true do end end)");
        start("FCALL", "spin", "0");
        awaitReply("*4\r\n$14\r\nrunning_script\r\n*6\r\n$4\r\nname\r\n$4\r\nspin", "FUNCTION", "STATS");
        assertThat(other.call("FUNCTION", "KILL")).isEqualTo("+OK\r\n");
        assertThat(client.reply()).startsWith("-ERR Script killed by user");
    }

    @Test
    void fullScriptCacheEvictsScriptsCachedByEvalButKeepsExplicitlyLoadedScripts() throws IOException {
        String loaded = client.call("SCRIPT", "LOAD", "return 'kept'").substring(5, 45);
        String first = eval("return redis.sha1hex('return 0')").substring(5, 45);
        eval("return 0");
        for (int i = 0; i < 9; i++) {
            eval("--" + "x".repeat(1_000_000) + i);
        }
        assertThat(client.call("SCRIPT", "EXISTS", loaded, first)).isEqualTo("*2\r\n:1\r\n:0\r\n");
    }

    @Test
    void registeredFunctionsCountTowardsTheLibrarySizeLimitDuringLoad() throws IOException {
        String library = """
            #!lua name=%1$s
            local text = ('x'):rep(65536)
            for i = 1, %2$d do
              redis.register_function{function_name = '%1$s' .. i, callback = function() end, description = text}
            end
            """;
        assertThat(client.call("FUNCTION", "LOAD", library.formatted("a", 40) + "error('too late')"))
                .contains("all libraries together");

        byte[] payload =
                RdbDumpPayload.ofLibraries(Stream.of(library.formatted("a", 20), library.formatted("b", 20), "too late")
                        .map(code -> code.getBytes(StandardCharsets.UTF_8))
                        .toList());
        assertThat(client.call("FUNCTION", "RESTORE", new String(payload, StandardCharsets.ISO_8859_1)))
                .contains("all libraries together");
    }

    /** Each pcall has a small stack of its own, which the omitted parameters and the locals together exceed. */
    @Test
    void varargCallWithManyOmittedParametersDoesNotOverflowTheStack() throws IOException {
        String function = "local function outer() return function(%s, ...) local %s return select('#', ...) end end"
                .formatted(names("p", 90), names("v", 90));
        String calls = " local f = outer() for i = 1, 2000 do assert(select(2, pcall(f)) == 0) end"
                + " return f(unpack({}, 1, 93))";

        assertThat(eval(function + calls)).isEqualTo(":3\r\n");
        assertThat(client.call("EVAL", "return loadstring(ARGV[1])()", "0", function + calls))
                .isEqualTo(":3\r\n");
    }

    private static String names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).collect(Collectors.joining(", "));
    }
}
