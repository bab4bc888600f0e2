package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.command.CollectionCommandCatalogue;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.json.RespBridgeHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The routes of collections, scripts and transactions. Stateless.
 *
 * <p>A line has the method, the path, the command and, if it is not that of the command, the result as in {@link RespCommandMappings}. The
 * variables of the path, the query and the body together are the command's payload.
 */
final class CollectionRoutes {
    private static final String REST = """
        GET /hashes/{key} hash.getall
        PATCH /hashes/{key} hash.mset
        GET /hashes/{key}/fields hash.scan
        GET /hashes/{key}/fields/{field} hash.get value:value
        PUT /hashes/{key}/fields/{field} hash.set
        DELETE /hashes/{key}/fields/{field} hash.del
        POST /hashes/{key}/fields/{field}/incr hash.incrby
        POST /hashes/{key}/expire hash.pexpire
        GET /lists/{key} list.range
        GET /lists/{key}/items/{index} list.index
        PUT /lists/{key}/items/{index} list.set
        POST /lists/{key}/lpush list.lpush
        POST /lists/{key}/rpush list.rpush
        POST /lists/{key}/lpop list.lpop
        POST /lists/{key}/rpop list.rpop
        POST /lists/{key}/trim list.trim
        POST /lists/{source}/move list.bmove
        POST /lists/blpop list.blpop
        GET /sets/{key} set.members
        GET /sets/{key}/members set.scan
        POST /sets/{key}/members set.add
        GET /sets/{key}/members/{member} set.ismember
        POST /sets/{key}/remove set.rem
        GET /sorted-sets/{key} sortedset.zrange
        GET /sorted-sets/{key}/members sortedset.zrangebyscore
        POST /sorted-sets/{key}/members sortedset.zadd
        GET /sorted-sets/{key}/members/{member} sortedset.zscore
        POST /sorted-sets/{key}/members/{member}/incr sortedset.zincrby
        POST /sorted-sets/{key}/remove sortedset.zrem
        POST /sorted-sets/{key}/popmin sortedset.zpopmin
        GET /bitmaps/{key} bitmap.bitcount
        GET /bitmaps/{key}/bits/{offset} bitmap.getbit
        PUT /bitmaps/{key}/bits/{offset} bitmap.setbit
        GET /hyperloglogs/{key} hyperloglog.pfcount
        POST /hyperloglogs/{key} hyperloglog.pfadd
        POST /geo/{key}/members geospatial.geoadd
        POST /geo/{key}/search geospatial.geosearch
        POST /scripts script.load
        POST /scripts/eval script.eval
        POST /scripts/evalsha script.evalsha
        POST /transactions transaction.run
        """;

    private static final String SHORT = """
        POST /hash/{key}/set hash.set
        POST /hash/{key}/setnx hash.setnx
        POST /hash/{key}/mset hash.mset
        POST /hash/{key}/mget hash.mget :values
        POST /hash/{key}/incrby hash.incrby
        POST /hash/{key}/incrbyfloat hash.incrbyfloat
        GET /hash/{key}/{field} hash.get
        GET /hash/{key}/{field}/exists hash.exists
        GET /hash/{key}/getall hash.getall :object
        GET /hash/{key}/keys hash.keys :values
        GET /hash/{key}/vals hash.vals :values
        GET /hash/{key}/len hash.len
        DELETE /hash/{key}/del hash.del
        GET /hash/stats hash.stats
        POST /list/{key}/lpush list.lpush
        POST /list/{key}/rpush list.rpush
        POST /list/{key}/lpushx list.lpushx
        POST /list/{key}/rpushx list.rpushx
        POST /list/{key}/lpop list.lpop
        POST /list/{key}/rpop list.rpop
        GET /list/{key}/range list.range
        GET /list/{key}/len list.len
        GET /list/{key}/index/{index} list.index
        POST /list/{key}/set list.set
        POST /list/{key}/trim list.trim
        POST /list/{key}/rem list.rem
        POST /list/{key}/insert list.insert
        POST /list/{source}/rpoplpush/{destination} list.rpoplpush
        GET /list/stats list.stats
        POST /set/{key}/add set.add
        POST /set/{key}/rem set.rem
        POST /set/{key}/ismember set.ismember
        POST /set/{key}/pop set.pop
        POST /set/{source}/move/{destination} set.move
        POST /set/inter set.inter
        POST /set/union set.union
        POST /set/diff set.diff
        GET /set/{key}/members set.members
        GET /set/{key}/card set.card
        GET /set/{key}/randmember set.randmember
        GET /set/stats set.stats
        POST /sortedset/{key}/zadd sortedset.zadd
        POST /sortedset/{key}/zrem sortedset.zrem
        POST /sortedset/{key}/zincrby sortedset.zincrby
        POST /sortedset/{key}/zmscore sortedset.zmscore
        POST /sortedset/{key}/zpopmin sortedset.zpopmin
        POST /sortedset/{key}/zpopmax sortedset.zpopmax
        POST /sortedset/{key}/zremrangebyrank sortedset.zremrangebyrank
        POST /sortedset/{key}/zremrangebyscore sortedset.zremrangebyscore
        GET /sortedset/{key}/zcard sortedset.zcard
        GET /sortedset/{key}/zrange sortedset.zrange
        GET /sortedset/{key}/zrevrange sortedset.zrevrange
        GET /sortedset/{key}/zcount sortedset.zcount
        GET /sortedset/{key}/zrangebyscore sortedset.zrangebyscore
        GET /sortedset/{key}/{member}/zscore sortedset.zscore
        GET /sortedset/{key}/{member}/zrank sortedset.zrank
        GET /sortedset/{key}/{member}/zrevrank sortedset.zrevrank
        POST /sortedset/zinterstore sortedset.zinterstore
        POST /sortedset/zunionstore sortedset.zunionstore
        POST /sortedset/zdiffstore sortedset.zdiffstore
        GET /sortedset/stats sortedset.stats
        POST /hyperloglog/{key}/pfadd hyperloglog.pfadd
        GET /hyperloglog/{key}/pfcount hyperloglog.pfcount
        POST /hyperloglog/{destination}/pfmerge hyperloglog.pfmerge
        GET /hyperloglog/stats hyperloglog.stats
        POST /bitmap/{key}/setbit bitmap.setbit
        GET /bitmap/{key}/getbit/{offset} bitmap.getbit
        GET /bitmap/{key}/bitcount bitmap.bitcount
        GET /bitmap/{key}/bitpos bitmap.bitpos
        POST /bitmap/{destination}/bitop bitmap.bitop
        POST /bitmap/{key}/bitfield bitmap.bitfield
        GET /bitmap/stats bitmap.stats
        POST /geospatial/{key}/geoadd geospatial.geoadd
        GET /geospatial/{key}/geodist/{member1}/{member2} geospatial.geodist
        GET /geospatial/{key}/georadius geospatial.georadius
        GET /geospatial/{key}/georadiusbymember/{member} geospatial.georadiusbymember
        POST /geospatial/{key}/geopos geospatial.geopos
        POST /geospatial/{key}/geohash geospatial.geohash
        POST /geospatial/{key}/geosearch geospatial.geosearch
        GET /geospatial/stats geospatial.stats
        POST /script/eval script.eval
        POST /script/evalsha script.evalsha
        POST /script/load script.load
        POST /script/exists script.exists
        POST /script/flush script.flush
        POST /script/kill script.kill
        POST /transaction/multi transaction.multi
        POST /transaction/exec transaction.exec
        POST /transaction/discard transaction.discard
        POST /transaction/watch transaction.watch
        POST /transaction/unwatch transaction.unwatch
        """;

    /** By path: the fields whose default differs from that of the command. */
    private static final Map<String, Map<String, String>> DEFAULTS =
            Map.of(CompatibilityRoutes.PREFIX + "/bitmaps/{key}", Map.of("unit", "byte"));

    private CollectionRoutes() {}

    static List<HttpRoute> of(RespBridgeHandlers rows) {
        return CompatibilityRoutes.behind(
                routes(REST, CompatibilityRoutes.PREFIX, rows), CompatibilityRoutes.of(routes(SHORT, "", rows)));
    }

    private static List<HttpRoute> routes(String table, String prefix, RespBridgeHandlers rows) {
        List<HttpRoute> routes = new ArrayList<>();
        for (String line : table.strip().split("\n", -1)) {
            String[] words = line.split(" ", 4);
            String path = prefix + words[1];
            HttpRoute route = switch (words[0]) {
                case "GET" -> HttpRoute.get(path);
                case "PUT" -> HttpRoute.put(path).taking(Route.Body.JSON);
                case "PATCH" -> HttpRoute.patch(path);
                case "DELETE" -> HttpRoute.delete(path).taking(prefix.isEmpty() ? Route.Body.JSON : Route.Body.NONE);
                default -> HttpRoute.post(path);
            };
            RespCommandMapping row = RespCommandMappings.find(words[2]);
            if (row != null && words.length == 4) {
                row = new RespCommandMapping(row.name(), row.steps(), RespCommandMapping.results(words[3]));
            }
            routes.add(
                    row == null
                            ? route.command(words[2])
                                    .reads(CommandCatalogue.get(words[2]).takes())
                            : of(route.command(words[2]), row, rows));
        }
        return routes;
    }

    private static HttpRoute of(HttpRoute route, RespCommandMapping row, RespBridgeHandlers rows) {
        List<String> variables = new ArrayList<>();
        for (String part : route.template().split("/", -1)) {
            if (part.startsWith("{")) {
                variables.add(part.substring(1, part.length() - 1));
            }
        }
        boolean hasBody = route.body() != Route.Body.NONE;
        Map<String, String> defaults = DEFAULTS.getOrDefault(route.template(), Map.of());
        FieldSchema takes = CommandCatalogue.get(row.name()).takes();
        // A query has no lists.
        FieldSchema others = takes.without(field -> variables.contains(field.name())
                || (!hasBody && field.type().kind().equals("array")));
        return (hasBody ? route.reads(others) : route.query(others))
                .answers(CollectionCommandCatalogue.answers(row.results()))
                .by(exchange -> rows.execute(
                        row,
                        new RestCommandCall(exchange, 0),
                        payload(exchange, hasBody, variables, defaults),
                        !hasBody && exchange.dialect() == ApiDialect.REST));
    }

    private static JsonObjectReader payload(
            HttpServerExchange exchange, boolean hasBody, List<String> variables, Map<String, String> defaults) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        defaults.forEach(payload::put);
        exchange.query().forEach(payload::put);
        JsonObjectReader body = hasBody ? exchange.fields() : JsonObjectReader.of(null);
        body.names().forEach(name -> payload.set(name, body.any(name)));
        NativeByteString text = new NativeByteString();
        for (int i = 0; i < variables.size(); i++) {
            exchange.path(i, text);
            payload.put(variables.get(i), text.toArray());
        }
        return JsonObjectReader.of(payload);
    }
}
