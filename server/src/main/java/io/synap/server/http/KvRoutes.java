package io.synap.server.http;

import io.synap.server.call.kv.KeyCollection;
import io.synap.server.call.kv.KeyResource;
import io.synap.server.call.kv.KvFamily;
import java.util.ArrayList;
import java.util.List;

/**
 * The routes of the key-value commands: REST and the hivellm/synap-compatible routes. Stateless. In REST the key is
 * percent-decoded and can have any bytes; only the envelope can name the empty key.
 */
final class KvRoutes {
    private static final String KEYS = "/api/v1/kv";
    private static final String KEY = KEYS + "/{key}";
    private static final String VALUE_FIELDS = "value?:any value_base64?:string";
    private static final String VALUE = "value?:string value_base64?:string encoding?:string";
    private static final String LENGTH = "length:integer version:integer";
    private static final String SUCCESS = "success:boolean";
    private static final String TO = "source?:string destination:string";
    private static final String MOVED = "success:boolean source?:any destination:string";

    private KvRoutes() {}

    static List<Route> of(KvFamily kv) {
        List<Route> routes = new ArrayList<>();
        routes.addAll(ofAllKeys(kv.keys()));
        routes.addAll(new ValueRoutes(kv).at(KEY));
        routes.addAll(ofValues(kv.key()));
        routes.addAll(ofKeys(kv.key()));
        routes.add(Route.post("/api/v1/limit/{key}/take")
                .command("limit.take", "Take from a rate limiter; the answer says whether enough was left.")
                .reads("rate:integer period_ms?:integer burst?:integer quantity?:integer")
                .answers("allowed:boolean limit:integer remaining:integer retry_after_ms:integer"
                        + " reset_after_ms:integer"));
        List<Route> unprefixed = new ArrayList<>(unprefixedOfValues());
        unprefixed.addAll(unprefixedOfKeys());
        return ShortDialect.behind(routes, ShortDialect.of(unprefixed));
    }

    private static List<Route> ofAllKeys(KeyCollection keys) {
        return List.of(
                Route.get(KEYS)
                        .to(keys::page)
                        .command("kv.scan", "List keys by prefix or glob in pages.")
                        .query("prefix?:string pattern?:string limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                Route.delete(KEYS)
                        .to(keys::flush)
                        .command("kv.flushall", "Delete all keys; requires confirm=all.")
                        .query("confirm:string")
                        .answers("flushed:integer"),
                Route.get("/api/v1/kv-stats")
                        .command("kv.stats", "Return statistics of all keys.")
                        .answers("total_keys:integer expiring_keys:integer total_memory_bytes:integer"
                                + " operations:object hit_rate:number"),
                Route.post(KEYS + "/mget")
                        .to(keys::get)
                        .command("kv.mget", "Read several keys.")
                        .reads("keys:array")
                        .answers("data:array"),
                Route.post(KEYS + "/mset")
                        .to(keys::set)
                        .command("kv.mset", "Set several keys in one step.")
                        .reads("pairs:any")
                        .answers("success:boolean count:integer"),
                Route.post(KEYS + "/msetnx")
                        .to(keys::setIfAbsent)
                        .command("kv.msetnx", "Set several keys in one step if none of them exists.")
                        .reads("pairs:any")
                        .answers(SUCCESS),
                Route.post(KEYS + "/mdel")
                        .command("kv.mdel", "Delete several keys.")
                        .reads("keys:array")
                        .answers("deleted:integer"));
    }

    private static List<Route> ofValues(KeyResource key) {
        return List.of(
                Route.post(KEY + "/incr")
                        .command("kv.incrby", "Add to an integer.")
                        .reads("amount?:integer")
                        .answers("value:integer value_text?:string version:integer"),
                Route.post(KEY + "/incrbyfloat")
                        .command("kv.incrbyfloat", "Add to a decimal number; answered as text, exactly.")
                        .reads("amount:any")
                        .answers("value:string version:integer"),
                Route.post(KEY + "/append")
                        .command("kv.append", "Append to a value.")
                        .reads(VALUE_FIELDS)
                        .answers(LENGTH),
                Route.post(KEY + "/setrange")
                        .command("kv.setrange", "Overwrite a part of a value.")
                        .reads("offset:integer " + VALUE_FIELDS)
                        .answers(LENGTH),
                Route.post(KEY + "/getset")
                        .to(key::getSet)
                        .command("kv.getset", "Set a value and return the old one.")
                        .reads(VALUE_FIELDS)
                        .answers("value?:any value_base64?:string encoding?:string version:integer"),
                Route.post(KEY + "/getdel")
                        .to(key::getDelete)
                        .command("kv.getdel", "Delete a key and return its value.")
                        .answers(VALUE),
                Route.get(KEY + "/strlen")
                        .command("kv.strlen", "Return the length of a value in bytes; 0 if the key is absent.")
                        .answers("length:integer"),
                Route.get(KEY + "/getrange")
                        .to(key::range)
                        .command(
                                "kv.getrange",
                                "Return a part of a value. Both ends are included; a negative index counts from the"
                                        + " end.")
                        .query("start:integer end:integer")
                        .answers(VALUE));
    }

    private static List<Route> ofKeys(KeyResource key) {
        return List.of(
                Route.post(KEY + "/expire")
                        .to(key::expire)
                        .command("kv.pexpire", "Set the deadline of a key.")
                        .reads("ttl_ms?:integer ttl?:integer at_ms?:integer expire_at?:integer expire_at_ms?:integer"
                                + " nx?:boolean xx?:boolean gt?:boolean lt?:boolean")
                        .answers("applied:boolean"),
                Route.post(KEY + "/persist")
                        .to(key::persist)
                        .command("kv.persist", "Remove the deadline of a key.")
                        .answers("applied:boolean"),
                Route.post(KEY + "/rename")
                        .to(key::rename)
                        .command("key.rename", "Rename a key.")
                        .reads("destination:string nx?:boolean")
                        .answers(MOVED),
                Route.post(KEY + "/copy")
                        .command("key.copy", "Copy a value to another key.")
                        .reads("destination:string replace?:boolean")
                        .answers(MOVED),
                Route.get(KEY + "/ttl")
                        .to(key::deadline)
                        .command("kv.pttl", "Return the remaining time to live of a key; null if it has no deadline.")
                        .answers("ttl:any ttl_ms:any expire_at:any expire_at_ms:any"),
                Route.get(KEY + "/exists")
                        .to(key::exists)
                        .command("key.exists", "Return whether a key exists.")
                        .answers("exists:boolean"),
                Route.get(KEY + "/type")
                        .to(key::type)
                        .command("key.type", "Return the type of a value, or none.")
                        .answers("type:string"));
    }

    private static List<Route> unprefixedOfValues() {
        return List.of(
                Route.post("/kv/set").command("kv.set", "Set a value."),
                Route.get("/kv/get/{key}")
                        .command("kv.get", "Return a value as a string, or as numbers with type=bytes."),
                Route.delete("/kv/del/{key}").command("kv.del", "Delete a key."),
                Route.get("/kv/stats").command("kv.stats", "Return statistics of all keys."),
                Route.post("/kv/msetnx")
                        .command("kv.msetnx", "Set several keys in one step if none of them exists.")
                        .reads("pairs:any"),
                Route.post("/kv/{key}/append").command("kv.append", "Append to a value."),
                Route.post("/kv/{key}/setrange").command("kv.setrange", "Overwrite a part of a value."),
                Route.post("/kv/{key}/getset").command("kv.getset", "Set a value and return the old one as a string."),
                Route.get("/kv/{key}/getrange").command("kv.getrange", "Return a part of a value as a string."),
                Route.get("/kv/{key}/strlen").command("kv.strlen", "Return the length of a value in bytes."));
    }

    private static List<Route> unprefixedOfKeys() {
        return List.of(
                Route.get("/key/{key}/type").command("key.type", "Return the type of a value, or none."),
                Route.get("/key/{key}/exists").command("key.exists", "Return whether a key exists."),
                Route.post("/key/{key}/rename")
                        .command("key.rename", "Rename a key.")
                        .reads(TO),
                Route.post("/key/{key}/renamenx")
                        .command("key.renamenx", "Rename a key if the new key does not exist.")
                        .reads(TO),
                Route.post("/key/{key}/copy")
                        .command("key.copy", "Copy a value to another key.")
                        .reads(TO + " replace?:boolean"),
                Route.get("/key/randomkey").command("key.randomkey", "Return a random key, or null."),
                Route.get("/memory/{key}/usage").command("memory.usage", "Return the memory that a key occupies."));
    }
}
