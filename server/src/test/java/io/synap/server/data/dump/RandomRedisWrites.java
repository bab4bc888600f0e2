package io.synap.server.data.dump;

import io.synap.server.testkit.TestSeed;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes of all types, in the forms that a primary rewrites when it propagates them. Many are refused, as intended. */
final class RandomRedisWrites {

    /** In a template, # is a small number, @ a time at which it expires during the test, and ! one at which it does not. A | separates alternative words. */
    private static final String OF_REDIS = """
        SET s# #; SET s# # EX 9000; SET s# # PX @; SET s# # NX GET; SET s# # KEEPTTL; SETEX s# 9000 #; GETSET s# #
        INCR s#; INCRBYFLOAT s# 0.5; APPEND s# #; SETRANGE s# # x; GETDEL s#; GETEX s# PERSIST; GETEX s# EX 9000
        MSET s# # s# #; MSETNX s# # s# #; SETBIT s# # 1; BITOP OR s# s# s#; BITFIELD s# INCRBY u8 # 3
        PFADD p# # #; PFCOUNT p#; PFMERGE p# p#
        RPUSH l# # # #; LPUSH l# #; LPOP l# 2; BRPOP l# 0.001; LMOVE l# l# LEFT RIGHT; LMPOP 2 l# l# LEFT COUNT 2
        LREM l# 0 #; LTRIM l# 0 #; LSET l# 0 #; LINSERT l# BEFORE # #; SORT l# STORE l#
        SADD e# # # #; SREM e# #; SPOP e#; SPOP e# 2; SMOVE e# e# #; SUNIONSTORE e# e# e#; SINTERSTORE e# e# e#
        HSET h# f# # f# #; HDEL h# f#; HINCRBY h# f# 2; HINCRBYFLOAT h# f# 0.25; HSETNX h# f# #
        ZADD z# # m# #.5 m#; ZINCRBY z# 1.5 m#; ZPOPMIN z#; BZPOPMAX z# 0.001; ZMPOP 1 z# MIN COUNT 2; ZREM z# m#
        ZUNIONSTORE z# 2 z# z#; ZRANGESTORE z# z# 0 #; ZREMRANGEBYSCORE z# 0 #; GEOADD g# #.5 #.25 m#
        XADD x# * f #; XADD x# * f # g #; XADD x# 5-* f #; XADD x# MAXLEN ~ # LIMIT 100 * f #; XADD x# NOMKSTREAM MAXLEN 9 * f #
        XTRIM x# MINID ~ 6; XTRIM x# MAXLEN ~ # LIMIT 50; XDEL x# 5-#; XGROUP CREATE x# g 0 MKSTREAM; XGROUP SETID x# g $
        XREADGROUP GROUP g c# COUNT 2 STREAMS x# >; XREADGROUP GROUP g c# NOACK COUNT 1 STREAMS x# >; XACK x# g 5-#
        XAUTOCLAIM x# g c0 0 0 COUNT 2; XGROUP DELCONSUMER x# g c1; XGROUP CREATECONSUMER x# g c#; XSETID y# 9-#; XADD y# 1-* f #
        PEXPIRE ?# @; EXPIRE ?# 9000 GT; EXPIRE ?# 8000 LT; PEXPIREAT ?# !; EXPIRE ?# -1; PERSIST ?#; DEL ?# ?#; UNLINK ?#
        RENAME s# s#; RENAME h# h#; RENAMENX l# l#; COPY z# z# REPLACE; COPY h# h# DB 15; MOVE ?# 15; PUBLISH news #
        DECR s#; DECRBY s# #; INCRBY s# #; SETNX s# #; PSETEX s# @ #; EXPIREAT ?# 400000000#; HMSET h# f# #; SDIFFSTORE e# e# e#
        RPOP l#; BLPOP l# 0.001; LPUSHX l# #; RPUSHX l# #; RPOPLPUSH l# l#; BRPOPLPUSH l# l# 0.001; BLMPOP 0.001 1 l# RIGHT
        BLMOVE l# l# RIGHT LEFT 0.001; ZPOPMAX z#; BZPOPMIN z# 0.001; BZMPOP 0.001 1 z# MAX; ZDIFFSTORE z# 2 z# z#
        ZINTERSTORE z# 2 z# z#; ZREMRANGEBYRANK z# 0 0; ZADD o# 0 m#; ZREMRANGEBYLEX o# - [m#; GEORADIUS g# 1 1 #00 km STORE g#
        GEORADIUSBYMEMBER g# m# #00 km STORE g#; GEOSEARCHSTORE g# g# FROMLONLAT 1 1 BYBOX #00 500 km
        XCLAIM x# g c# 0 5-#; XGROUP DESTROY x# g; XTRIM x# LIMIT 50 MAXLEN ~ #; XADD x# LIMIT 9 NOMKSTREAM MAXLEN ~ # * f #
        SELECT 0; SELECT 15; MULTI; EXEC; EXEC; EXEC
        EVAL redis.call('INCR',KEYS[1])redis.call('SELECT',15)return(redis.call('RPUSH',KEYS[2],redis.call('TIME')[2])) 2 s# l#
        """;

    private static final String OF_VALKEY_AND_REDIS_8 = """
        HSETEX h# EX 9000 FIELDS 1 f# #; HSETEX h# FNX PXAT ! FIELDS 2 f# # f# #; HSETEX h# KEEPTTL FIELDS 1 f# #
        HEXPIRE h# 8000 FIELDS 2 f# f#; HPEXPIREAT h# ! GT FIELDS 1 f#; HPERSIST h# FIELDS 1 f#; HEXPIRE h# 0 FIELDS 1 f#
        HGETEX h# EX 9000 FIELDS 1 f#; HGETEX h# PERSIST FIELDS 1 f#; HGETDEL h# FIELDS 1 f#; HSETEX t# PX @ FIELDS 1 f# #
        SET s# # IFEQ # EX 9000; SET s# # IFEQ # GET; MSETEX 2 s# # s# # EX 9000; MSETEX 2 s# # s# # EXAT 400000000# XX
        MSETEX 2 s# # s# # NX PX @; HPEXPIRE h# 8000000 NX FIELDS 1 f#; HEXPIREAT h# 400000000# FIELDS 1 f#
        HSETEX h# FXX EXAT 400000000# FIELDS 1 f# #
        """;

    private static final String OF_VALKEY = """
        DELIFEQ s# #; HSETEX h# NX FIELDS 1 f# #; HSETEX h# XX EX 9000 FIELDS 1 f# #
        """;

    private static final String OF_REDIS_8 = """
        SET s# # IFNE #; SET s# # IFNE EX PXAT ! GET; SET s# # IFDNE 000000000000000# KEEPTTL; DELEX s#; DELEX s# IFNE #
        INCREX s# EX 9000 ENX; INCREX s# BYFLOAT 0.5 UBOUND # SATURATE PERSIST; BITOP DIFF|DIFF1|ANDOR|ONE s# s# s# s#
        HSETEX h# FIELDS 1 f# # EX 9000; HSETEX h# FXX FIELDS 1 f# # PXAT !; HPEXPIREAT h# ! FIELDS 2 f# f# GT|LT|NX
        ZUNIONSTORE z# 2 z# e# AGGREGATE COUNT; ZINTERSTORE z# 2 z# z# WEIGHTS # 2 AGGREGATE COUNT
        XADD x# IDMP p i# MAXLEN ~|= 9 * f #; XADD x# IDMPAUTO p * f #; XCFGSET x# IDMP-MAXSIZE 1#; XIDMPRECORD x# p j# 5-#
        """;

    /**
     * Writes to the stream w of {@link #runOnStream}. Redis itself propagates neither the effect of MINID ~ with a policy, nor
     * that of a DELREF that deletes no event, so these do not occur.
     */
    private static final String OF_REDIS_8_STREAMS = """
        XDELEX w KEEPREF|ACKED IDS 3 #-# #-# #; XDELEX w IDS 1 #-#; XACKDEL w g|h KEEPREF|DELREF|ACKED IDS 3 #-# #-# #
        XACKDEL w g|h IDS 2 #-# #-#; xackdel w g|h ids 2 #-# #-# acked; XACK w g|h #-# #-# #-# #-#
        XTRIM w MAXLEN ~|= 1#|2#|3# KEEPREF|DELREF|ACKED; XTRIM w DELREF|ACKED MINID #|#-#; XTRIM w ACKED MAXLEN ~ # LIMIT 4
        XADD w KEEPREF|DELREF|ACKED MAXLEN ~|= 2#|3# 10-* f #; XADD w ACKED 10-* f #; XADD w MINID # ACKED 10-* f #
        XREADGROUP GROUP g|h c# COUNT 1# STREAMS w >; XREADGROUP GROUP g|h c# COUNT 1# NOACK STREAMS w >
        XREADGROUP GROUP g|h c# COUNT 3 CLAIM 0 STREAMS w >; XAUTOCLAIM w g|h c# 0 #-# COUNT 2; MULTI; EXEC
        """;

    private final SplittableRandom random;
    private final List<String> templates;

    RandomRedisWrites(String program) {
        random = new SplittableRandom(TestSeed.get());
        templates = parse(OF_REDIS
                + switch (program) {
                    case "valkey-server" -> OF_VALKEY_AND_REDIS_8 + OF_VALKEY;
                    case RedisMigrationFixture.REDIS_8 -> OF_VALKEY_AND_REDIS_8 + OF_REDIS_8 + OF_REDIS_8_STREAMS;
                    default -> "";
                });
    }

    private static List<String> parse(String lines) {
        return List.of(lines.strip().split("; |\n", -1));
    }

    /** Whether a template starts with this name from COMMAND LIST. */
    boolean covers(String command) {
        String start = command.toUpperCase(Locale.ROOT).replace('|', ' ') + " ";
        return templates.stream().anyMatch(template -> template.startsWith(start));
    }

    /** Creates a stream with two groups, and changes it with the commands of Redis 8. */
    void runOnStream(RawRespConnection to, String name) throws IOException {
        to.call("EVAL", "for i = 1, 35 do redis.call('XADD', 'w', math.floor(i / 6) .. '-*', 'f', i) end", "0");
        for (String group : List.of("g", "h")) {
            to.call("XGROUP", "CREATE", "w", group, "" + random.nextInt(5));
            to.call("XREADGROUP", "GROUP", group, "c0", "COUNT", "" + random.nextInt(1, 20), "STREAMS", "w", ">");
        }
        run(to, parse(OF_REDIS_8_STREAMS), 15);
        to.call("RENAME", "w", name);
    }

    void run(RawRespConnection to, int count) throws IOException {
        run(to, templates, count);
    }

    private void run(RawRespConnection to, List<String> choices, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String line = Pattern.compile("[#@!?]")
                    .matcher(choices.get(random.nextInt(choices.size())))
                    .replaceAll(mark -> switch (mark.group()) {
                        case "#" -> "" + random.nextInt(6);
                        case "@" -> "" + random.nextInt(1, 30);
                        case "!" -> "" + (4_000_000_000_000L + random.nextInt(1000));
                        default -> "" + "slehzx".charAt(random.nextInt(6));
                    });
            to.call(Stream.of(line.split(" ", -1))
                    .map(word -> word.split("\\|", -1))
                    .map(words -> words[random.nextInt(words.length)])
                    .toArray(String[]::new));
        }
        to.call("EXEC");
    }
}
