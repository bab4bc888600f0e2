package io.synap.server.transport.http;

import io.synap.server.data.kv.KvHandlerRegistry;
import io.synap.server.data.kv.MultiKeyRestHandlers;
import io.synap.server.data.kv.SingleKeyRestHandlers;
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

    static List<HttpRoute> of(KvHandlerRegistry kv) {
        List<HttpRoute> routes = new ArrayList<>();
        routes.addAll(ofAllKeys(kv.keys()));
        routes.addAll(new KvValueRoutes(kv).at(KEY));
        routes.addAll(ofValues(kv.key()));
        routes.addAll(ofKeys(kv.key()));
        routes.add(HttpRoute.post("/api/v1/limit/{key}/take")
                .command("limit.take", "Take from a rate limiter; the answer says whether enough was left.")
                .reads("rate:integer period_ms?:integer burst?:integer quantity?:integer")
                .answers("allowed:boolean limit:integer remaining:integer retry_after_ms:integer"
                        + " reset_after_ms:integer"));
        List<HttpRoute> unprefixed = new ArrayList<>(unprefixedOfValues());
        unprefixed.addAll(unprefixedOfKeys());
        return CompatibilityRoutes.behind(routes, CompatibilityRoutes.of(unprefixed));
    }

    private static List<HttpRoute> ofAllKeys(MultiKeyRestHandlers keys) {
        return List.of(
                HttpRoute.get(KEYS)
                        .to(keys::page)
                        .command("kv.scan", "List keys by prefix or glob in pages.")
                        .query("prefix?:string pattern?:string limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.delete(KEYS)
                        .to(keys::flush)
                        .command("kv.flushall", "Delete all keys; requires confirm=all.")
                        .query("confirm:string")
                        .answers("flushed:integer"),
                HttpRoute.get("/api/v1/kv-stats")
                        .command("kv.stats", "Return statistics of all keys.")
                        .answers("total_keys:integer expiring_keys:integer total_memory_bytes:integer"
                                + " operations:object hit_rate:number"),
                HttpRoute.post(KEYS + "/mget")
                        .to(keys::get)
                        .command("kv.mget", "Read several keys.")
                        .reads("keys:array")
                        .answers("data:array"),
                HttpRoute.post(KEYS + "/mset")
                        .to(keys::set)
                        .command("kv.mset", "Set several keys in one step.")
                        .reads("pairs:any")
                        .answers("success:boolean count:integer"),
                HttpRoute.post(KEYS + "/msetnx")
                        .to(keys::setIfAbsent)
                        .command("kv.msetnx", "Set several keys in one step if none of them exists.")
                        .reads("pairs:any")
                        .answers(SUCCESS),
                HttpRoute.post(KEYS + "/mdel")
                        .command("kv.mdel", "Delete several keys.")
                        .reads("keys:array")
                        .answers("deleted:integer"));
    }

    private static List<HttpRoute> ofValues(SingleKeyRestHandlers key) {
        return List.of(
                HttpRoute.post(KEY + "/incr")
                        .command("kv.incrby", "Add to an integer.")
                        .reads("amount?:integer")
                        .answers("value:integer value_text?:string version:integer"),
                HttpRoute.post(KEY + "/incrbyfloat")
                        .command("kv.incrbyfloat", "Add to a decimal number; answered as text, exactly.")
                        .reads("amount:any")
                        .answers("value:string version:integer"),
                HttpRoute.post(KEY + "/append")
                        .command("kv.append", "Append to a value.")
                        .reads(VALUE_FIELDS)
                        .answers(LENGTH),
                HttpRoute.post(KEY + "/setrange")
                        .command("kv.setrange", "Overwrite a part of a value.")
                        .reads("offset:integer " + VALUE_FIELDS)
                        .answers(LENGTH),
                HttpRoute.post(KEY + "/getset")
                        .to(key::getSet)
                        .command("kv.getset", "Set a value and return the old one.")
                        .reads(VALUE_FIELDS)
                        .answers("value?:any value_base64?:string encoding?:string version:integer"),
                HttpRoute.post(KEY + "/getdel")
                        .to(key::getDelete)
                        .command("kv.getdel", "Delete a key and return its value.")
                        .answers(VALUE),
                HttpRoute.get(KEY + "/strlen")
                        .command("kv.strlen", "Return the length of a value in bytes; 0 if the key is absent.")
                        .answers("length:integer"),
                HttpRoute.get(KEY + "/getrange")
                        .to(key::range)
                        .command(
                                "kv.getrange",
                                "Return a part of a value. Both ends are included; a negative index counts from the"
                                        + " end.")
                        .query("start:integer end:integer")
                        .answers(VALUE));
    }

    private static List<HttpRoute> ofKeys(SingleKeyRestHandlers key) {
        return List.of(
                HttpRoute.post(KEY + "/expire")
                        .to(key::expire)
                        .command("kv.pexpire", "Set the deadline of a key.")
                        .reads("ttl_ms?:integer ttl?:integer at_ms?:integer expire_at?:integer expire_at_ms?:integer"
                                + " nx?:boolean xx?:boolean gt?:boolean lt?:boolean")
                        .answers("applied:boolean"),
                HttpRoute.post(KEY + "/persist")
                        .to(key::persist)
                        .command("kv.persist", "Remove the deadline of a key.")
                        .answers("applied:boolean"),
                HttpRoute.post(KEY + "/rename")
                        .to(key::rename)
                        .command("key.rename", "Rename a key.")
                        .reads("destination:string nx?:boolean")
                        .answers(MOVED),
                HttpRoute.post(KEY + "/copy")
                        .command("key.copy", "Copy a value to another key.")
                        .reads("destination:string replace?:boolean")
                        .answers(MOVED),
                HttpRoute.get(KEY + "/ttl")
                        .to(key::deadline)
                        .command("kv.pttl", "Return the remaining time to live of a key; null if it has no deadline.")
                        .answers("ttl:any ttl_ms:any expire_at:any expire_at_ms:any"),
                HttpRoute.get(KEY + "/exists")
                        .to(key::exists)
                        .command("key.exists", "Return whether a key exists.")
                        .answers("exists:boolean"),
                HttpRoute.get(KEY + "/type")
                        .to(key::type)
                        .command("key.type", "Return the type of a value, or none.")
                        .answers("type:string"));
    }

    private static List<HttpRoute> unprefixedOfValues() {
        return List.of(
                HttpRoute.post("/kv/set").command("kv.set", "Set a value."),
                HttpRoute.get("/kv/get/{key}")
                        .command("kv.get", "Return a value as a string, or as numbers with type=bytes."),
                HttpRoute.delete("/kv/del/{key}").command("kv.del", "Delete a key."),
                HttpRoute.get("/kv/stats").command("kv.stats", "Return statistics of all keys."),
                HttpRoute.post("/kv/msetnx")
                        .command("kv.msetnx", "Set several keys in one step if none of them exists.")
                        .reads("pairs:any"),
                HttpRoute.post("/kv/{key}/append").command("kv.append", "Append to a value."),
                HttpRoute.post("/kv/{key}/setrange").command("kv.setrange", "Overwrite a part of a value."),
                HttpRoute.post("/kv/{key}/getset")
                        .command("kv.getset", "Set a value and return the old one as a string."),
                HttpRoute.get("/kv/{key}/getrange").command("kv.getrange", "Return a part of a value as a string."),
                HttpRoute.get("/kv/{key}/strlen").command("kv.strlen", "Return the length of a value in bytes."));
    }

    private static List<HttpRoute> unprefixedOfKeys() {
        return List.of(
                HttpRoute.get("/key/{key}/type").command("key.type", "Return the type of a value, or none."),
                HttpRoute.get("/key/{key}/exists").command("key.exists", "Return whether a key exists."),
                HttpRoute.post("/key/{key}/rename")
                        .command("key.rename", "Rename a key.")
                        .reads(TO),
                HttpRoute.post("/key/{key}/renamenx")
                        .command("key.renamenx", "Rename a key if the new key does not exist.")
                        .reads(TO),
                HttpRoute.post("/key/{key}/copy")
                        .command("key.copy", "Copy a value to another key.")
                        .reads(TO + " replace?:boolean"),
                HttpRoute.get("/key/randomkey").command("key.randomkey", "Return a random key, or null."),
                HttpRoute.get("/memory/{key}/usage").command("memory.usage", "Return the memory that a key occupies."));
    }
}
