package io.synap.protocol.table;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The named commands of collections, bitmaps, HyperLogLog, geo and scripts. Immutable.
 *
 * <p>A row has the names of a command, its arguments in the Redis protocol, and the fields of its result.
 *
 * <pre>
 * WORD           an argument as it stands       name           the field of the payload, with the usual type of its name
 * name:type      with another {@link FieldType}         name(a,b)      one of these words
 * name=1         with a default                 name/other     under either name
 * #name          the length of a list           [ ... ]        only if one of its fields is given, other than the key
 * ... ; ...      several commands as one; the last one that is not in brackets gives the reply
 *
 * name:form      the reply in a {@link RespReplyConversion}      name:form@1    an element of the reply
 * name           the field of the payload
 * </pre>
 */
public final class RespCommandMappings {
    private static final String HASHES = """
        hash.set | HSET key field value | created:flag success:true key field
        hash.setnx | HSETNX key field value | created:flag key field
        hash.mset | HSET key fields:pairs | added:integer success:true key
        hash.get | HGET key field | found:found value:value
        hash.mget | HMGET key fields | values:asked
        hash.getall | HGETALL key | fields:object count:size
        hash.keys | HKEYS key | keys:values fields:values count:size
        hash.vals hash.values | HVALS key | values:values count:size
        hash.exists | HEXISTS key field | exists:flag
        hash.len | HLEN key | length:integer
        hash.del | HDEL key [field] [fields] | deleted:integer key
        hash.incrby | HINCRBY key field increment:integer=1 | value:sum
        hash.incrbyfloat | HINCRBYFLOAT key field increment | value:number
        hash.randfield | HRANDFIELD key count=1 WITHVALUES | data:pairs
        hash.scan | HSCAN key cursor=0 [MATCH pattern] COUNT limit=100 | data:pairs@1 metadata:page@0
        hash.expire | HEXPIRE key ttl nx xx gt lt FIELDS #fields fields | results:values
        hash.pexpire | HPEXPIRE key ttl_ms nx xx gt lt FIELDS #fields fields | results:values
        hash.expireat | HEXPIREAT key expire_at nx xx gt lt FIELDS #fields fields | results:values
        hash.pexpireat | HPEXPIREAT key expire_at_ms nx xx gt lt FIELDS #fields fields | results:values
        hash.persist | HPERSIST key FIELDS #fields fields | results:values
        hash.ttl | HTTL key FIELDS #fields fields | results:values
        hash.pttl | HPTTL key FIELDS #fields fields | results:values
        """;

    private static final String LISTS = """
        list.lpush | LPUSH key values | length:integer key
        list.rpush | RPUSH key values | length:integer key
        list.lpushx | LPUSHX key values | length:integer key
        list.rpushx | RPUSHX key values | length:integer key
        list.lpop | LPOP key count=1 | values:values key
        list.rpop | RPOP key count=1 | values:values key
        list.range list.lrange | LRANGE key start=0 stop=-1 | values:values key
        list.len list.llen | LLEN key | length:integer key
        list.index list.lindex | LINDEX key index | value:value key index
        list.set list.lset | LSET key index value | success:true key index
        list.trim list.ltrim | LTRIM key start=0 stop=-1 | success:true key
        list.rem list.lrem | LREM key count:integer=0 value | removed:integer key
        list.insert list.linsert | LINSERT key position/before(before,after) pivot value | length:integer key
        list.pos list.lpos | LPOS key value/element [RANK rank] | position:position key
        list.rpoplpush | RPOPLPUSH source destination | value:value source destination
        list.move | LMOVE source destination from(left,right)=left to(left,right)=right | value:value
        list.blpop | BLPOP keys 0 | found:found key:value@0 value:value@1
        list.brpop | BRPOP keys 0 | found:found key:value@0 value:value@1
        list.bmove | BLMOVE source destination from(left,right)=left to(left,right)=right 0 | value:value
        """;

    private static final String SETS = """
        set.add | SADD key members | added:integer key
        set.rem | SREM key members | removed:integer key
        set.ismember | SISMEMBER key member | is_member:flag key
        set.mismember | SMISMEMBER key members | results:flags
        set.members | SMEMBERS key | members:values key
        set.card set.size | SCARD key | size:integer cardinality:integer count:integer key
        set.pop | SPOP key count=1 | members:values key
        set.randmember | SRANDMEMBER key count=1 | members:values key
        set.move | SMOVE source destination member | moved:flag source destination
        set.scan | SSCAN key cursor=0 [MATCH pattern] COUNT limit=100 | data:values@1 metadata:page@0
        set.inter | SINTER keys | members:values
        set.union | SUNION keys | members:values
        set.diff | SDIFF keys | members:values
        set.interstore | SINTERSTORE destination keys | cardinality:integer destination
        set.unionstore | SUNIONSTORE destination keys | cardinality:integer destination
        set.diffstore | SDIFFSTORE destination keys | cardinality:integer destination
        """;

    private static final String SORTED_SETS = """
        sortedset.zadd | ZADD key nx xx gt lt ch [score member] [members:scored] | added:integer key
        sortedset.zincrby | ZINCRBY key increment/score member | score:number key
        sortedset.zrem | ZREM key members | removed:integer key
        sortedset.zcard | ZCARD key | count:integer key
        sortedset.zscore | ZSCORE key member | score:number key member
        sortedset.zmscore | ZMSCORE key members | scores:values key
        sortedset.zrank | ZRANK key member | rank:position key member
        sortedset.zrevrank | ZREVRANK key member | rank:position key member
        sortedset.zcount | ZCOUNT key min=-inf max=inf | count:integer key
        sortedset.zrange | ZRANGE key start=0 stop=-1 WITHSCORES | members:scored key
        sortedset.zrevrange | ZREVRANGE key start=0 stop=-1 WITHSCORES | members:scored key
        sortedset.zrangebyscore | ZRANGEBYSCORE key min=-inf max=inf WITHSCORES [LIMIT offset=0 count=-1] | members:scored key
        sortedset.zrevrangebyscore | ZREVRANGEBYSCORE key max=inf min=-inf WITHSCORES [LIMIT offset=0 count=-1] | members:scored key
        sortedset.zrangebylex | ZRANGEBYLEX key min:value=- max:value=+ [LIMIT offset=0 count=-1] | members:values key
        sortedset.zrandmember | ZRANDMEMBER key count=1 WITHSCORES | members:scored key
        sortedset.zscan | ZSCAN key cursor=0 [MATCH pattern] COUNT limit=100 | data:scored@1 metadata:page@0
        sortedset.zpopmin | ZPOPMIN key count=1 | members:scored count:size key
        sortedset.zpopmax | ZPOPMAX key count=1 | members:scored count:size key
        sortedset.bzpopmin | BZPOPMIN keys 0 | found:found key:value@0 member:value@1 score:number@2
        sortedset.bzpopmax | BZPOPMAX keys 0 | found:found key:value@0 member:value@1 score:number@2
        sortedset.zremrangebyrank | ZREMRANGEBYRANK key start stop | removed:integer key
        sortedset.zremrangebyscore | ZREMRANGEBYSCORE key min=-inf max=inf | removed:integer key
        sortedset.zinterstore | ZINTERSTORE destination #keys keys [WEIGHTS weights] [AGGREGATE aggregate(sum,min,max)] | count:integer destination
        sortedset.zunionstore | ZUNIONSTORE destination #keys keys [WEIGHTS weights] [AGGREGATE aggregate(sum,min,max)] | count:integer destination
        sortedset.zdiffstore | ZDIFFSTORE destination #keys keys | count:integer destination
        """;

    private static final String BITS = """
        hyperloglog.pfadd | PFADD key [elements] ; [EXPIRE key ttl_secs] | added:integer key
        hyperloglog.pfcount | PFCOUNT key [keys] | count:integer key
        hyperloglog.pfmerge | PFMERGE destination sources ; PFCOUNT destination | count:integer destination
        bitmap.setbit | SETBIT key offset value:integer | old_value:integer key offset
        bitmap.getbit | GETBIT key offset | value:integer key offset
        bitmap.bitcount | BITCOUNT key [start=0 end=-1 unit(byte,bit)=bit] | count:integer key
        bitmap.bitpos | BITPOS key value:integer [start=0 end=-1 unit(byte,bit)=bit] | position:position key
        bitmap.bitop | BITOP operation(and,or,xor,not) destination source_keys | length:integer destination
        bitmap.bitfield | BITFIELD key operations | results:values key
        """;

    private static final String NEARBY =
            "[sort(asc,desc)] [COUNT count] WITHDIST WITHHASH WITHCOORD | results:places key";

    private static final String GEO = """
        geospatial.geoadd | GEOADD key nx xx ch locations | added:integer key
        geospatial.geopos | GEOPOS key members | coordinates:points key
        geospatial.geohash | GEOHASH key members | geohashes:values key
        geospatial.geodist | GEODIST key member1 member2 unit(m,km,mi,ft)=m | distance:number key member1 member2 unit
        geospatial.georadius | GEORADIUS_RO key center_lon/lon center_lat/lat radius unit(m,km,mi,ft)=m NEARBY
        geospatial.georadiusbymember | GEORADIUSBYMEMBER_RO key member radius unit(m,km,mi,ft)=m NEARBY
        geospatial.geosearch | GEOSEARCH key [FROMMEMBER from_member] [FROMLONLAT from_lonlat] [BYRADIUS by_radius] [BYBOX by_box] NEARBY
        """.replace("NEARBY", NEARBY);

    private static final String SCRIPTS = """
        script.eval | EVAL script #keys [keys] [args] | result:value sha1:digest
        script.evalsha | EVALSHA sha1 #keys [keys] [args] | result:value sha1
        script.eval_ro | EVAL_RO script #keys [keys] [args] | result:value sha1:digest
        script.load | SCRIPT LOAD script | sha1:value
        script.exists | SCRIPT EXISTS hashes | exists:flags
        """;

    public static final List<RespCommandMapping> ALL =
            RespCommandMapping.parse(HASHES + LISTS + SETS + SORTED_SETS + BITS + GEO + SCRIPTS);

    private static final Map<String, RespCommandMapping> BY_NAME =
            ALL.stream().collect(Collectors.toUnmodifiableMap(RespCommandMapping::name, Function.identity()));

    private RespCommandMappings() {}

    /** The row of a command; null if it has none. */
    public static @Nullable RespCommandMapping find(String name) {
        return BY_NAME.get(name);
    }
}
