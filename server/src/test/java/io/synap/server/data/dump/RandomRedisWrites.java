package io.synap.server.data.dump;

import io.synap.server.testkit.TestSeed;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;

/** Writes of all types, in the forms that a primary rewrites when it propagates them. Many are refused, as intended. */
final class RandomRedisWrites {

    /** In a template, # is a small number, @ a time at which it expires during the test, and ! one at which it does not. */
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
        SELECT 0; SELECT 15; MULTI; EXEC; EXEC; EXEC
        EVAL redis.call('INCR',KEYS[1])redis.call('SELECT',15)return(redis.call('RPUSH',KEYS[2],redis.call('TIME')[2])) 2 s# l#
        """;

    private static final String OF_VALKEY = """
        HSETEX h# EX 9000 FIELDS 1 f# #; HSETEX h# FNX PXAT ! FIELDS 2 f# # f# #; HSETEX h# KEEPTTL FIELDS 1 f# #
        HEXPIRE h# 8000 FIELDS 2 f# f#; HPEXPIREAT h# ! GT FIELDS 1 f#; HPERSIST h# FIELDS 1 f#; HEXPIRE h# 0 FIELDS 1 f#
        HGETEX h# EX 9000 FIELDS 1 f#; HGETEX h# PERSIST FIELDS 1 f#; HGETDEL h# FIELDS 1 f#; HSETEX t# PX @ FIELDS 1 f# #
        SET s# # IFEQ # EX 9000; DELIFEQ s# #; MSETEX 2 s# # s# # EX 9000
        """;

    private final SplittableRandom random;
    private final List<String> templates;

    RandomRedisWrites(boolean isValkey) {
        random = new SplittableRandom(TestSeed.get());
        templates = List.of((OF_REDIS + (isValkey ? OF_VALKEY : "")).strip().split("; |\n", -1));
    }

    void run(RawRespConnection to, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String line = Pattern.compile("[#@!?]")
                    .matcher(templates.get(random.nextInt(templates.size())))
                    .replaceAll(mark -> switch (mark.group()) {
                        case "#" -> "" + random.nextInt(6);
                        case "@" -> "" + random.nextInt(1, 30);
                        case "!" -> "" + (4_000_000_000_000L + random.nextInt(1000));
                        default -> "" + "slehzx".charAt(random.nextInt(6));
                    });
            to.call(line.split(" ", -1));
        }
        to.call("EXEC");
    }
}
