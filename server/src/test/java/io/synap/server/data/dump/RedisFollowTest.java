package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code synap import redis --follow} from Redis and Valkey. */
@Tag("ci")
final class RedisFollowTest extends RedisMigrationFixture {

    private static final String COMPLETE = "complete yes skipped 0";

    /** The write commands that have no random template. MIGRATE is propagated as DEL. */
    private static final String NOT_RANDOM = "flush.*|swapdb|function.*|restore|migrate|xnack|cluster.flushslot";

    /** The write commands that end the import: those of arrays, slot migration and debugging. */
    private static final String NOT_FOLLOWED = "ar.*|restore-asking|trimslots|pfdebug";

    private Running follow(String url, Object... options) {
        return start(Stream.concat(Stream.of("import", "--follow", url, "--spool", folder), Stream.of(options))
                .toArray());
    }

    /** Starts the import and returns once it applies the replication stream. */
    private Running following(String url, Object... options) throws IOException {
        Running follow = follow(url, options);
        theirs.call("SET", "first", "1");
        Eventually.holds(() -> follow.printed().contains("error")
                || follow.printed().contains("complete")
                || ours.call("EXISTS", "first").equals(":1\r\n"));
        theirs.call("DEL", "first");
        assertThat(follow.printed()).doesNotContain("error", "complete");
        Eventually.holds(() -> ours.call("EXISTS", "first").equals(":0\r\n"));
        return follow;
    }

    private void assertEndsWithSameContent(Running follow) throws IOException {
        assertThat(follow.stop()).contains(COMPLETE).endsWith("[0]");
        RedisSampleData.assertSame(replicated(ours), replicated(theirs));
    }

    @Test
    void randomValkeyWritesAreReplicated() throws IOException {
        randomWritesAreReplicated("valkey-server", "yes");
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"redis-server, no", "redis-server, yes", "valkey-server, no", REDIS_8 + ", yes"})
    void randomWritesAreReplicated(String program, String diskless) throws IOException {
        RedisSampleData redis = startRedis(program, "--repl-diskless-sync", diskless, "--stream-node-max-entries", "2");
        // A blocking command times out at the next tick.
        redis.run("CONFIG SET hz 500");
        RandomRedisWrites writes = new RandomRedisWrites(program);
        assertThat(RedisSampleData.strings(theirs.call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write")))
                .filteredOn(command -> !writes.covers(command))
                .allMatch(command -> command.matches(NOT_RANDOM + "|" + NOT_FOLLOWED));
        writes.run(theirs, 1000);
        startSynap();

        // The spool is smaller than the snapshot and the stream.
        Running follow = follow(url(""), "--spool-max", "6KB");
        writes.run(theirs, 1500);
        Eventually.holds(() -> !ours.call("INFO", "keyspace").endsWith("Keyspace\r\n\r\n"));
        theirs.call("FUNCTION", "LOAD", LIBRARY);
        redis.run("SELECT 0", "FLUSHDB", "SWAPDB 0 15");
        writes.run(theirs, Integer.getInteger("synap.writes", 4000));
        redis.run("SELECT 0");
        redis.addSmall();
        follow.await("safe to switch");

        assertEndsWithSameContent(follow);
        assertThat(ours.call("FCALL", "one", "0")).isEqualTo(":1\r\n");
        assertThat(ours.call("PFCOUNT", "p0")).isEqualTo(theirs.call("PFCOUNT", "p0"));
        for (int i = 0; !program.equals("redis-server") && i < 6; i++) {
            String[] deadlines = {"HPEXPIRETIME", "h" + i, "FIELDS", "6", "f0", "f1", "f2", "f3", "f4", "f5"};
            assertThat(ours.call(deadlines)).isEqualTo(theirs.call(deadlines));
        }
    }

    @Test
    void streamAndStringCommandsOfRedis8AreReplicated() throws IOException {
        RedisSampleData redis = startRedis(REDIS_8, "--stream-node-max-entries", "2");
        startSynap();
        Running follow = following(url(""));

        RandomRedisWrites writes = new RandomRedisWrites(REDIS_8);
        for (int i = 0; i < Integer.getInteger("synap.streams", 50); i++) {
            writes.runOnStream(theirs, "w" + i);
        }
        redis.run("XADD x 1 f 1", "XADD x IDMP p i * f 2", "XADD x IDMP p i MAXLEN ~ 0 * f duplicate");
        redis.run("XGROUP CREATE x g 0", "XREADGROUP GROUP g c0 STREAMS x >", "XDELEX x DELREF IDS 1 1");
        redis.run("SET s 1");
        redis.run("SET s get IFDEQ "
                + RedisSampleData.strings(theirs.call("DIGEST", "s")).getFirst());
        redis.run("SET s short IFEQ get GET", "MSETEX 2 a 1 b 2 EXAT 4000000000", "DELEX a");
        redis.run("SET long " + "abc".repeat(100_001), "SET medium " + "vwxyz".repeat(9000));
        for (String operator : List.of("DIFF", "DIFF1", "ANDOR", "ONE")) {
            for (String sources : List.of("medium s long b", "s missing long", "missing s", "long medium medium")) {
                redis.run("BITOP " + operator + " " + operator + sources.replace(' ', ':') + " " + sources);
            }
            assertThat(ours.call("BITOP", operator, "none", "missing"))
                    .isEqualTo(theirs.call("BITOP", operator, "none", "missing"));
        }
        redis.run("ZADD y 5 a inf b", "ZADD z 7 b", "ZUNIONSTORE union 2 y z WEIGHTS 2 3 AGGREGATE COUNT");
        redis.run("ZINTERSTORE common 2 y z AGGREGATE COUNT");

        assertEndsWithSameContent(follow);
        assertThat(follow.printed()).containsOnlyOnce("a client uses XACKDEL, which Synap lacks");
    }

    @Test
    @Tag("nightly")
    void releasedEntriesAreClaimableAfterTheSnapshotAndAfterTheStream() throws IOException {
        RedisSampleData redis = startRedis(REDIS_8);
        String[] release = """
            XADD x 1 f 1; XADD x 1-1 f 1; XADD x 2 f 2; XADD x 3 f 3; XADD x 4 f 4; XADD x 5 f 5; XADD x 6 f 6
            XGROUP CREATE x g 0; XREADGROUP GROUP g c0 COUNT 4 STREAMS x >; XNACK x g SILENT IDS 3 1 1 6
            XNACK x g FAIL IDS 1 2; XNACK x g FATAL IDS 1 3; XNACK x g FAIL FORCE IDS 2 4 99
            XNACK x g FATAL IDS 1 5 RETRYCOUNT 7 FORCE\
            """.split("; |\n", -1);
        redis.run(release);
        redis.run("RENAME x early");
        startSynap();
        Running follow = following(url(""));
        redis.run(release);
        assertThat(follow.stop()).contains(COMPLETE);

        for (String key : List.of("early", "x")) {
            String[] pending = {"XPENDING", key, "g", "-", "+", "9"};
            String idle = ":-?\\d+\r\n:";
            assertThat(ours.call(pending).replaceAll(idle, ""))
                    .isEqualTo(theirs.call(pending)
                            .replaceAll(idle, "")
                            .replace("" + Long.MAX_VALUE, "" + Integer.MAX_VALUE));
            String[] claim = {"XAUTOCLAIM", key, "g", "c1", "3600000", "0"};
            assertThat(ours.call(claim)).isEqualTo(theirs.call(claim));
        }
    }

    @Test
    @Tag("nightly")
    void longStreamsAreTrimmedWithADeletionPolicy() throws IOException {
        RedisSampleData redis = startRedis(REDIS_8);
        theirs.call("EVAL", "for i = 1, 100000 do redis.call('XADD', 'w', i, 'f', i) end", "0");
        redis.run("XGROUP CREATE w g 99900", "XCLAIM w g c0 0 40000 60000 90000 FORCE");
        startSynap();
        Running follow = following(url(""));

        for (String trim :
                List.of("MAXLEN 70001 ACKED", "MINID 50000 DELREF", "MAXLEN 20000 DELREF", "MAXLEN 0 ACKED")) {
            redis.run("XTRIM w " + trim);
            Eventually.holds(() -> ours.call("XLEN", "w").equals(theirs.call("XLEN", "w")));
        }

        assertEndsWithSameContent(follow);
    }

    private Map<String, String> contentOf(ShardGroupCluster groups) throws IOException {
        Map<String, String> all = new TreeMap<>();
        for (int group = 1; group <= 2; group++) {
            all.putAll(
                    replicated(keep(new RawRespConnection(groups.member(group).respPort()))));
        }
        return all;
    }

    private Running followAgain(ShardGroupCluster groups) {
        groups.call(1, "FLUSHALL");
        groups.call(2, "FLUSHALL");
        Running follow = follow(url(""));
        follow.await("safe to switch");
        return follow;
    }

    @Test
    @Tag("nightly")
    void singleRedisIsImportedAndFollowedIntoTwoShardGroups() throws IOException {
        RedisSampleData redis = startRedis(REDIS_8);
        redis.addSmall();
        redis.addLarge(12_000);
        theirs.call("FUNCTION", "LOAD", LIBRARY);
        redis.run("COPY long:list {b}list", "COPY stream:groups {b}x", "COPY hash {b}hash DB 15");
        ShardGroupCluster groups = startShardGroups();
        assertThat(start("import", "redis", url(""), "--state", folder.resolve("state"))
                        .result())
                .endsWith("skipped 0 [0]");
        RedisSampleData.assertSame(contentOf(groups), replicated(theirs));
        assertThat(groups.call(2, "FCALL", "one", "1", "b")).asString().isEqualTo("1");

        Running follow = followAgain(groups);
        redis.run("MSET {a}1 1 {b}1 1 {a}2 2 {b}2 2", "DEL {a}1 {b}1 {b}missing", "MSETNX {a}3 1 {b}3 1 {a}3 2");
        redis.run("MSETEX 3 {b}4 1 {a}4 1 {b}4 2 NX EXAT 4000000000", "MSETEX 2 {a}4 5 {b}2 5 XX KEEPTTL");
        redis.run("MULTI", "INCR a", "XACKDEL {b}x billing DELREF IDS 1 5-1", "SELECT 15", "INCR a", "INCR b", "EXEC");
        assertThat(follow.stop()).contains(COMPLETE);
        RedisSampleData.assertSame(contentOf(groups), replicated(theirs));

        redis.run("FLUSHALL", "SET a 1");
        follow = followAgain(groups);
        redis.run("RENAME a b");
        assertThat(follow.result())
                .contains("Synap refuses RENAME a: CROSSSLOT")
                .endsWith("[1]");

        follow = followAgain(groups);
        redis.run("SWAPDB 0 15");
        assertThat(follow.result()).contains("Synap refuses SWAPDB").endsWith("[1]");

        follow = followAgain(groups);
        groups.move("a", 2);
        redis.run("SET a 2");
        assertThat(follow.result()).contains("Synap has migrated a shard").endsWith("[1]");

        groups.stop(2);
        assertThat(start("import", "restore-ttls").result()).doesNotEndWith("[0]");
    }

    @Test
    void liveImportMatchesSourceDespiteReplicationLagAndPartialResyncs() throws IOException {
        RedisSampleData redis = startRedis("valkey-server");
        startSynap();
        FaultProxy proxy = keep(new FaultProxy(theirs.port()));
        Running follow = following("redis://" + proxy.endpoint());

        proxy.stall(FaultProxy.From.SERVER);
        redis.run("MULTI", "SET a 1 PX 50", "PERSIST a", "SET b 1 PX 50", "INCR b", "EXPIRE b 9000");
        redis.run("HSETEX h PX 50 FIELDS 1 f 1", "HPERSIST h FIELDS 1 f", "SET gone 1 PX 60", "EXEC");
        Eventually.holds(() -> theirs.call("EXISTS", "gone").equals(":0\r\n"));
        proxy.heal();
        for (int i = 0; i < 300; i++) {
            redis.run("MULTI", "INCR n", "RPUSH l " + i, "EXEC");
            if (i % 100 == 50) {
                proxy.reset();
            }
        }
        follow.await("partial resync");

        // No failover can promote the copy, so it must not count as a replica.
        Eventually.holds(() -> ours.call("GET", "n").contains("300"));
        assertThat(theirs.call("WAIT", "1", "600")).isEqualTo(":0\r\n");
        assertThat(theirs.call("INFO", "replication")).contains(",port=0,state=online,offset=0,");
        assertEndsWithSameContent(follow);
    }

    @Test
    void importAbortsInsteadOfDivergingFromTheSource() throws IOException {
        RedisSampleData redis = startRedis("redis-server", "--databases", "20", "--repl-backlog-size", "16kb");
        startSynap("limits.message_bytes_max=64kb");

        // The second name has the prefix of Synap's own rooms.
        redis.run("SET ttl 1 PXAT " + RedisSampleData.DEADLINE, "SET {logs}:ttl 1 PXAT " + RedisSampleData.DEADLINE);
        Running follow = following(url(""));
        redis.run("XADD events * f " + "x".repeat(70_000));
        assertThat(follow.result())
                .contains("complete no", "Synap refuses XADD events")
                .endsWith("[1]");
        assertThat(ours.call("PEXPIRETIME", "ttl")).contains(RedisSampleData.DEADLINE);
        assertThat(ours.call("PEXPIRETIME", "{logs}:ttl")).contains(RedisSampleData.DEADLINE);
        ours.call("DEL", "ttl");
        assertThat(follow(url("")).result()).contains("needs an empty Synap").endsWith("[2]");

        redis.run("FLUSHALL");
        ours.call("FLUSHALL");
        follow = following(url(""));
        redis.run("SELECT 16", "SET far 1", "FLUSHALL", "SELECT 0");
        assertThat(follow.result()).contains("Synap has no database 16").endsWith("[1]");

        follow = following(url(""));
        // Redis trims its backlog in blocks, so one large value could keep the offset.
        redis.run("MULTI", "CLIENT KILL TYPE replica");
        for (int i = 0; i < 20; i++) {
            redis.run("SET long " + "x".repeat(10_000));
        }
        redis.run("EXEC");
        assertThat(follow.result()).contains("cannot continue at offset").endsWith("[1]");

        redis.run("FLUSHALL");
        ours.call("FLUSHALL");
        redis.run("SET ttl 1 PXAT " + RedisSampleData.DEADLINE);
        // A server that stops can still answer, so a proxy cuts all connections at once.
        int direct = port;
        FaultProxy proxy = keep(new FaultProxy(direct));
        port = Integer.parseInt(proxy.endpoint().replace("127.0.0.1:", ""));
        follow = following(url(""));
        proxy.refuse();
        proxy.reset();
        assertThat(follow.result())
                .contains("the connection to Synap is lost", "restore-ttls")
                .endsWith("[1]");
        stopSynap();
        port = direct;
        startSynap();
        assertThat(start("import", "restore-ttls").result()).isEqualTo("restored 1 [0]");
        assertThat(ours.call("PEXPIRETIME", "ttl")).contains(RedisSampleData.DEADLINE);
    }

    /** The proxy is the source's address, which stays when another process takes over. */
    private void replaceSource(FaultProxy address, RawRespConnection old, int next) throws IOException {
        address.target(next);
        old.send("SHUTDOWN NOSAVE NOW\r\n");
        var _ = old.untilClosed();
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"redis-server", "valkey-server"})
    void importResumesAfterSourceRestartOnlyIfSourceLostNoWrites(String program) throws IOException {
        RedisSampleData redis = startRedis(program, "--repl-ping-replica-period", "3600");
        startSynap();
        FaultProxy address = keep(new FaultProxy(theirs.port()));
        Running follow = following("redis://" + address.endpoint());
        redis.run("SELECT 15", "INCR n", "SAVE");
        Eventually.holds(() -> ours.call("INFO", "keyspace").contains("db15"));

        RawRespConnection old = theirs;
        redis = startRedis(program, "--repl-ping-replica-period", "3600");
        redis.run("INCR n", "SAVE", "INCR n", "INCR n");
        replaceSource(address, old, theirs.port());
        follow.await("partial resync");
        Eventually.holds(() -> ours.call("GET", "n").equals("$1\r\n3\r\n"));
        RedisSampleData.assertSame(content(ours), content(theirs));

        // It lacks two writes, and its offset passes that of the copy.
        old = theirs;
        startRedis(program).run("SET other " + "x".repeat(1000));
        replaceSource(address, old, theirs.port());
        assertThat(follow.result())
                .contains("cannot continue at offset", "complete no")
                .endsWith("[1]");
    }

    /**
     * Starts a replica of {@link #theirs} and points that field at it. Returns once the replica receives the
     * replication stream.
     */
    private RedisSampleData startReplica(String program) throws IOException {
        RawRespConnection primary = theirs;
        RedisSampleData replica = startRedis(
                program, "--replicaof", "127.0.0.1", "" + primary.port(), "--repl-ping-replica-period", "3600");
        Eventually.holds(() -> theirs.call("INFO", "replication").contains("master_link_status:up"));
        primary.call("INCR", "n");
        Eventually.holds(() -> theirs.call("GET", "n").equals(primary.call("GET", "n")));
        return replica;
    }

    @ParameterizedTest
    @Tag("nightly")
    @CsvSource({"redis-server", "valkey-server"})
    void importResumesAfterSourceFailoverOnlyIfNewPrimaryLostNoWrites(String program) throws IOException {
        startRedis(program, "--repl-ping-replica-period", "3600");
        startSynap();
        FaultProxy address = keep(new FaultProxy(theirs.port()));
        Running follow = following("redis://" + address.endpoint());

        RawRespConnection old = theirs;
        startReplica(program).run("REPLICAOF NO ONE", "INCR n");
        replaceSource(address, old, theirs.port());
        follow.await("partial resync");
        assertEndsWithSameContent(follow);

        ours.call("FLUSHALL");
        follow = following("redis://" + address.endpoint());
        old = theirs;
        startReplica(program).run("REPLICAOF NO ONE", "SET other " + "x".repeat(1000));
        old.call("SET", "lost", "1");
        Eventually.holds(() -> ours.call("EXISTS", "lost").equals(":1\r\n"));
        replaceSource(address, old, theirs.port());
        assertThat(follow.result())
                .contains("cannot continue at offset", "complete no")
                .endsWith("[1]");
    }

    @Test
    void importFailsWhenSourceRedisBecomesAReplica() throws IOException {
        RedisSampleData redis = startRedis("valkey-server");
        startSynap();
        Running follow = following(url(""));
        startReplica("valkey-server");

        redis.run("FAILOVER");

        assertThat(follow.result())
                .contains("has become a replica", "complete no")
                .endsWith("[1]");
    }

    /** The former primary keeps its role for about ten seconds. */
    @Test
    @Tag("nightly")
    void liveImportFromRedisEndsAsIncompleteWhenSentinelPromotesAnotherPrimary() throws IOException {
        startRedis("redis-server");
        RawRespConnection old = theirs;
        startSynap();
        Running follow = following(url(""));
        startReplica("redis-server");
        int port = TestPorts.free();
        Path config = Files.writeString(folder.resolve("sentinel.conf"), """
            bind 127.0.0.1
            port %d
            sentinel monitor shop 127.0.0.1 %d 1
            """.formatted(port, old.port()));
        Process process = new ProcessBuilder("redis-server", config.toString(), "--sentinel")
                .redirectErrorStream(true)
                .start();
        keep(() -> process.destroyForcibly().waitFor());
        assertThat(process.inputReader().lines().anyMatch(line -> line.contains("+slave")))
                .isTrue();
        RawRespConnection sentinel = keep(new RawRespConnection(port));
        RawRespConnection hellos = keep(new RawRespConnection(old.port()));
        hellos.call("SUBSCRIBE", "__sentinel__:hello");
        var _ = hellos.reply();
        Eventually.holds(() -> sentinel.call("SENTINEL", "FAILOVER", "shop").startsWith("+OK"));
        Eventually.holds(() ->
                sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop").contains("\n" + theirs.port()));
        // Sentinel has closed the connections to the promoted replica.
        keep(new RawRespConnection(theirs.port())).call("SET", "late", "1");
        Eventually.holds(() -> hellos.reply().contains("," + theirs.port() + ","));

        assertThat(follow.stop())
                .contains("Sentinel has promoted 127.0.0.1:" + theirs.port(), "complete no")
                .endsWith("[1]");
    }

    @Test
    @Tag("nightly")
    void importFailsWhenTargetServerEvictsKeys() throws IOException {
        startRedis("redis-server");
        startSynap("memory.max=16mb", "memory.policy=allkeys-lru");
        theirs.call("EVAL", "for i = 1, 200 do redis.call('SETRANGE', 'text:' .. i, 100000, 'x') end", "0");

        assertThat(follow(url("")).result()).contains("Synap has evicted keys").endsWith("[1]");
    }

    @Test
    @Tag("nightly")
    void cutoverIsReportedSafeOnlyOnceSourceWritesStopEvenIfKeysKeepExpiring() throws IOException {
        startRedis("valkey-server");
        startSynap();
        Running writing = following(url(""));
        Eventually.holds(
                () -> theirs.call("INCR", "n").isEmpty() || writing.printed().contains("stop the writers"));
        writing.close();
        Eventually.holds(
                () -> theirs.call("INCR", "n").isEmpty() || writing.printed().contains("complete"));
        assertThat(writing.result())
                .contains("the source still receives writes")
                .endsWith("[1]");

        ours.call("FLUSHALL");
        theirs.call("EVAL", "for i = 1, 20000 do redis.call('SET', 'k' .. i, 1, 'PX', 10 * i) end", "0");
        theirs.call(
                "EVAL",
                "for i = 1, 2000 do redis.call('HSETEX', 'h' .. i, 'PX', 100 * i, 'FIELDS', 1, 'f', 1) end",
                "0");
        Running expiring = follow(url(""));
        expiring.await("safe to switch");
        assertThat(expiring.stop()).contains(COMPLETE);
        assertThat(theirs.call("EXISTS", "k20000")).isEqualTo(":1\r\n");
    }

    @Test
    @Tag("nightly")
    void writeBurstsLargeKeysAndRestorePayloadsAreReplicated() throws IOException {
        RedisSampleData redis = startRedis("valkey-server", "--client-output-buffer-limit", "replica 32mb 0 0");
        theirs.call("EVAL", "for i = 1, 500000 do redis.call('ZADD', 'scores', i, 'm' .. i) end", "0");
        redis.run("HSETEX h PXAT " + RedisSampleData.DEADLINE + " FIELDS 1 f 1", "PEXPIRE scores 900000");
        startSynap();
        Running follow = follow(url(""));
        for (int i = 0; i < 100; i++) {
            theirs.call("EVAL", "for i = 1, 5000 do redis.call('SET', ARGV[1] .. ':' .. i, i) end", "0", "" + i);
        }
        follow.await("safe to switch");
        theirs.call("EVAL", "redis.call('RESTORE', 'copy', 900000, redis.call('DUMP', 'h'))", "0");
        assertThat(follow.stop()).contains(COMPLETE);

        for (String query : List.of(
                "DBSIZE", "ZCARD scores", "PEXPIRETIME scores", "PEXPIRETIME copy", "HPEXPIRETIME copy FIELDS 1 f")) {
            assertThat(ours.call(query.split(" ", -1))).isEqualTo(theirs.call(query.split(" ", -1)));
        }
    }

    @Test
    @Tag("nightly")
    void importReplicatesOverTlsAndRequiresThePsyncPermission() throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("redis", Duration.ofDays(1), "127.0.0.1");
        int secure = TestPorts.free();
        Path certificate = authority.file("redis.crt");
        Path key = authority.file("redis.key");
        String options = "--tls-port %s --tls-cert-file %s --tls-key-file %s --tls-ca-cert-file %s"
                .formatted(secure, certificate, key, authority.authority());
        RedisSampleData redis = startRedis("redis-server", options.split(" ", -1));
        redis.run("ACL SETUSER ann on >secret +info +replconf");
        startSynap();
        String url = "rediss://ann:secret@127.0.0.1:" + secure;
        Object[] tls = {"--source-cacert", authority.authority(), "--source-cert", certificate, "--source-cert-key", key
        };

        assertThat(follow(url, tls).result()).contains("NOPERM", "psync").endsWith("[1]");
        redis.run("ACL SETUSER ann +psync");
        Running follow = following(url, tls);
        follow.await("safe to switch");
        redis.addSmall();
        assertEndsWithSameContent(follow);
    }

    @Test
    @Tag("nightly")
    void allPrimariesOfARedisClusterAreReplicatedIntoAShardedTarget() throws IOException {
        List<RawRespConnection> nodes = new ArrayList<>();
        String bus = "";
        for (String slots : List.of("0 8191", "8192 16383")) {
            bus = "" + TestPorts.free();
            startRedis("valkey-server", "--cluster-enabled", "yes", "--cluster-port", bus, "--cluster-config-file", bus)
                    .run("CLUSTER ADDSLOTSRANGE " + slots);
            nodes.add(theirs);
        }
        RedisSampleData ofB = new RedisSampleData(nodes.get(0));
        RedisSampleData ofA = new RedisSampleData(nodes.get(1));
        ofB.run("CLUSTER MEET 127.0.0.1 " + theirs.port() + " " + bus);
        for (RawRespConnection node : nodes) {
            Eventually.holds(() -> node.call("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
        ofA.run("SET {a}old 1");
        ofB.run("SET {b}old 1 PXAT " + RedisSampleData.DEADLINE);
        ShardGroupCluster groups = startShardGroups();

        Running follow = follow(url(""));
        follow.await("safe to switch");
        ofA.run("FLUSHALL", "MULTI", "INCR {a}n", "INCR {a}n", "EXEC");
        ofB.run("SET c 1", "CLUSTER FLUSHSLOT 7365");
        ofB.run("XGROUP CREATE {b}events g $ MKSTREAM");
        for (RawRespConnection node : nodes) {
            node.call("FUNCTION", "LOAD", LIBRARY);
        }
        assertThat(follow.stop()).contains(COMPLETE);
        assertThat(groups.call(1, "MGET", "{a}old", "{a}n")).asString().isEqualTo("[null, 2]");
        assertThat(groups.call(2, "PEXPIRETIME", "{b}old")).asString().isEqualTo(RedisSampleData.DEADLINE);
        assertThat(groups.call(2, "TYPE", "{b}events")).isEqualTo("stream");
        assertThat(groups.call(1, "GET", "c")).isNull();

        follow = followAgain(groups);
        String owner = RedisSampleData.strings(theirs.call("CLUSTER", "MYID")).getFirst();
        ofB.run("CLUSTER SETSLOT 0 NODE " + owner);
        ofA.run("CLUSTER SETSLOT 0 NODE " + owner, "CLUSTER BUMPEPOCH");
        assertThat(follow.stop()).contains("has migrated a slot").endsWith("[1]");

        ofA.run("ACL SETUSER ann on >secret +info +replconf +psync");
        assertThat(follow(url("ann:secret@")).result())
                .contains("+cluster|slots")
                .endsWith("[2]");
    }
}
