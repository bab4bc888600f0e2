package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.Eventually;
import io.synap.server.control.account.CheapPasswordHashing.FullCost;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.args.GeoUnit;
import redis.clients.jedis.exceptions.JedisAccessControlException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.GeoRadiusParam;
import redis.clients.jedis.params.GeoRadiusStoreParam;
import redis.clients.jedis.params.SortingParams;
import redis.clients.jedis.params.ZAddParams;

/**
 * Accounts over the sockets of a server: HTTP as clients of the hivellm/synap-compatible API use it, and Redis' ACL.
 */
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
final class AccountServerTest {
    private static final String ADMIN_KEY = "the key of the administrator";
    private static final String ADMIN = "Bearer " + ADMIN_KEY;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final TestHttpClient http = new TestHttpClient();

    @TempDir
    Path folder;

    private TestServer server;

    @BeforeEach
    void start() throws IOException {
        Path key = Files.writeString(folder.resolve("admin.key"), ADMIN_KEY + "\n");
        server = TestServer.start(
                "persistence.dir=" + folder.resolve("data"),
                "persistence.fsync=always",
                "persistence.segment_bytes=4mb",
                "auth.admin_key_file=" + key);
    }

    @AfterEach
    void stop() {
        http.close();
        assertThat(server.stop()).isTrue();
    }

    @Test
    void userCreationPasswordChangeAndDeletionOverHttpApplyToTheNextRequest() throws Exception {
        assertThat(status("GET", "/auth/users", "", "")).isEqualTo(401);
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','password':'correct horse','roles':['reader']}");
        String ann = basic("ann", "correct horse");
        assertThat(ask("GET", "/api/v1/auth/me", ann, "").toString())
                .contains("\"username\":\"ann\"", "\"is_admin\":false", "\"roles\":[\"reader\"]");
        assertThat(status("GET", "/auth/users", ann, "")).isEqualTo(403);
        assertThat(status("POST", "/kv/set", ann, "{'key':'a','value':1}")).isEqualTo(403);

        ask("POST", "/auth/users/ann/roles", ADMIN, "{'role':'writer'}");
        assertThat(status("POST", "/kv/set", ann, "{'key':'a','value':1}")).isEqualTo(200);
        ask("DELETE", "/auth/users/ann/roles/writer", ADMIN, "");
        assertThat(status("POST", "/kv/set", ann, "{'key':'a','value':1}")).isEqualTo(403);

        ask("POST", "/auth/users/ann/disable", ADMIN, "");
        assertThat(status("GET", "/kv/get/a", ann, "")).isEqualTo(401);
        ask("POST", "/auth/users/ann/enable", ADMIN, "");
        assertThat(status("GET", "/kv/get/a", ann, "")).isEqualTo(200);

        assertThat(status("POST", "/auth/users/ann/password", ann, "{'new_password':'another horse'}"))
                .as("without the old one")
                .isEqualTo(400);
        ask("POST", "/auth/users/ann/password", ann, "{'new_password':'another horse','old_password':'correct horse'}");
        assertThat(status("GET", "/kv/get/a", ann, "")).isEqualTo(401);
        ask("DELETE", "/auth/users/ann", ADMIN, "");
        assertThat(status("GET", "/kv/get/a", basic("ann", "another horse"), ""))
                .isEqualTo(401);
        assertThat(ask("GET", "/auth/roles", ADMIN, "").toString()).contains("readonly", "operator");
    }

    @Test
    void disabledAdminCannotReenableOwnAccountWithARacingAclSetuser() throws Exception {
        try (RawRespConnection admin = new RawRespConnection(server.respPort());
                RawRespConnection eve = new RawRespConnection(server.respPort())) {
            admin.call("AUTH", ADMIN_KEY);
            admin.call("ACL", "SETUSER", "eve", "on", ">correct horse", "~*", "&*", "+@all");
            eve.call("AUTH", "eve", "correct horse");
            eve.send("PING\r\nACL SETUSER eve on >another-horse\r\n");
            assertThat(eve.reply()).isEqualTo("+PONG\r\n");

            assertThat(admin.call("ACL", "SETUSER", "eve", "off")).isEqualTo("+OK\r\n");
            // Passwords are hashed in order, so this change is applied last.
            admin.call("ACL", "SETUSER", "ann", "on", ">correct horse", "~*", "&*", "+@all");

            assertThat(admin.call("ACL", "LIST")).contains("user eve off");
            admin.call("AUTH", "ann", "correct horse");
            assertThat(admin.call("ACL", "DELUSER", "ann", "eve")).isEqualTo(":2\r\n");
        }
    }

    @Test
    void roleThatWasAssignedTwiceIsFullyRemovedByOneRevoke() throws Exception {
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','roles':['writer','writer']}");
        ask("DELETE", "/auth/users/ann/roles/writer", ADMIN, "");

        assertThat(ask("GET", "/auth/users/ann", ADMIN, "").toString()).contains("\"roles\":[]");
    }

    @Test
    void tokenIssuedWhileAuthWasDisabledIsRejectedAfterAuthIsEnabled() throws Exception {
        assertThat(server.stop()).isTrue();
        server = TestServer.start("persistence.dir=" + folder.resolve("data"), "auth.enabled=false");
        JsonNode issued =
                ask("POST", "/auth/tokens", "", "{'username':'eve','permissions':[{'resource':'*','action':'all'}]}");
        assertThat(server.stop()).isTrue();
        start();

        assertThat(status("GET", "/auth/users", "Bearer " + issued.get("token").textValue(), ""))
                .isEqualTo(401);
    }

    @Test
    void onlyAdministratorsCanCreateApiKeysWhileHeapLimitIsExceeded() throws Exception {
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','password':'correct horse'}");
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(62, 0);
            assertThat(status("POST", "/auth/keys", basic("ann", "correct horse"), "{'name':'ci'}"))
                    .isEqualTo(409);
            ask("POST", "/auth/keys", ADMIN, "{'name':'ci','username':'ann'}");
        }
    }

    @Test
    void userCanListAndRevokeOwnApiKeysButNotThoseOfOtherUsers() throws Exception {
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','password':'correct horse','roles':['writer']}");
        ask("POST", "/auth/users", ADMIN, "{'username':'bob','password':'correct horse','roles':['writer']}");
        JsonNode login = ask("POST", "/auth/login", "", "{'username':'ann','password':'correct horse'}");
        String ann = "Bearer " + login.get("token").textValue();
        assertThat(status("POST", "/kv/set", ann, "{'key':'a','value':1}")).isEqualTo(200);

        JsonNode key = ask("POST", "/auth/keys", ann, """
            {'name':'ci','expires_in_seconds':60,'allowed_ips':['127.0.0.0/8'],
             'permissions':[{'resource':'kv:a*','action':'read'},{'resource':'*','action':'admin'}]}\
            """).get("key");
        String ci = "Bearer " + key.get("key").textValue();
        assertThat(status("GET", "/kv/get/a", ci, "")).isEqualTo(200);
        assertThat(status("GET", "/auth/users", ci, "")).isEqualTo(403);
        assertThat(status("POST", "/auth/keys", ci, "{'name':'more'}"))
                .as("a key creates no key with more rights")
                .isEqualTo(403);

        assertThat(status("POST", "/auth/keys", ann, "{'name':'none','permissions':[]}"))
                .as("would have all rights of the owner")
                .isEqualTo(400);
        assertThat(status("POST", "/auth/keys", ann, "{'name':'late','expires_in_seconds':0}"))
                .as("would never expire")
                .isEqualTo(400);

        String bob = basic("bob", "correct horse");
        String id = key.get("id").textValue();
        assertThat(ask("GET", "/auth/keys", bob, "").get("keys")).isEmpty();
        assertThat(status("DELETE", "/auth/keys/" + id, bob, "")).isEqualTo(403);
        assertThat(ask("GET", "/auth/keys", ann, "").toString())
                .contains(id)
                .doesNotContain(key.get("key").textValue());
        ask("DELETE", "/auth/keys/" + id, ann, "");
        assertThat(status("GET", "/kv/get/a", ci, "")).isEqualTo(401);
    }

    @Test
    void endUserTokenCanWriteOnlyThatUsersKeysAndCannotIssueFurtherTokens() throws Exception {
        JsonNode token = ask("POST", "/auth/tokens", ADMIN, """
            {'username':'visitor','permissions':[{'resource':'kv:${user}-*','actions':['read','write']}]}\
            """);
        String visitor = "Bearer " + token.get("token").textValue();
        assertThat(status("POST", "/kv/set", visitor, "{'key':'visitor-a','value':1}"))
                .isEqualTo(200);
        assertThat(status("POST", "/kv/set", visitor, "{'key':'other-a','value':1}"))
                .isEqualTo(403);
        assertThat(status(
                        "POST",
                        "/auth/tokens",
                        visitor,
                        "{'username':'x','permissions':[{'resource':'*','action':'all'}]}"))
                .isEqualTo(403);
    }

    @Test
    void keyspaceStatsRequireReadPermissionOnAllKeys() throws Exception {
        ask("POST", "/auth/users", ADMIN, """
            {'username':'ann','password':'correct horse','permissions':[{'resource':'kv:a*','actions':['read']}]}\
            """);
        String ann = basic("ann", "correct horse");
        assertThat(status("GET", "/kv/stats", ann, "")).isEqualTo(403);
        assertThat(ask("GET", "/info", ADMIN, "").at("/keyspace/keys").isNumber())
                .isTrue();
        JsonNode info = ask("GET", "/info", ann, "");
        assertThat(info.at("/memory/used_memory").isNumber()).isTrue();
        assertThat(info.get("keyspace")).isEmpty();
        assertThat(ask("GET", "/info?section=keyspace", ann, "")).isEmpty();
    }

    @Test
    void onlyAdministratorsSeeTheDataFolder() throws Exception {
        ask("POST", "/auth/users", ADMIN, """
            {'username':'ann','password':'correct horse','permissions':[{'resource':'kv:*','actions':['read']}]}\
            """);
        JsonNode undo = ask("GET", "/info", basic("ann", "correct horse"), "").get("undo");
        assertThat(undo.fieldNames()).toIterable().containsExactly("earliest_ms", "bytes", "window_ms");
        assertThat(ask("GET", "/info", ADMIN, "").at("/undo/data_folder").asText())
                .isEqualTo(folder.resolve("data").toString());
    }

    @Test
    void redriveProgressIsPublishedOnlyIfCallerMayWriteToTheProgressStream() throws Exception {
        ask("POST", "/auth/users", ADMIN, """
            {'username':'ann','password':'correct horse','permissions':[
             {'resource':'queue','actions':['write','configure']},{'resource':'stream:request_a*','actions':['write']}]}\
            """);
        String ann = basic("ann", "correct horse");
        assertThat(ask("POST", "/api/v1/command", ann, "{'command':'queue.create','payload':{'queue':'q'}}")
                        .get("success")
                        .booleanValue())
                .isTrue();
        for (String request : List.of("b1", "a1")) {
            assertThat(ask(
                                    "POST",
                                    "/api/v1/command",
                                    ann,
                                    "{'command':'queue.redrive','payload':{'queue':'q'},'request_id':'" + request
                                            + "'}")
                            .get("success")
                            .booleanValue())
                    .isTrue();
        }
        // Rooms are created in the order of the requests.
        Eventually.until(() -> hasRoom("request_a1"));
        assertThat(hasRoom("request_b1")).isFalse();
    }

    private boolean hasRoom(String name) {
        try {
            return status("GET", "/api/v1/streams/" + name, ADMIN, "") == 200;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void clientTrackingStopsRedirectingInvalidationsWhenEitherSideChangesUser(boolean ofTarget) throws IOException {
        try (RawRespConnection admin = new RawRespConnection(server.respPort());
                RawRespConnection cache = new RawRespConnection(server.respPort());
                RawRespConnection target = new RawRespConnection(server.respPort())) {
            admin.call("AUTH", ADMIN_KEY);
            admin.call("ACL", "SETUSER", "ann", "on", ">correct horse", "~ann:*", "+@read");
            admin.call("ACL", "SETUSER", "bob", "on", ">correct horse", "~bob:*", "+@read");
            cache.call("HELLO", "3", "AUTH", "ann", "correct horse");
            target.call("HELLO", "3", "AUTH", "ann", "correct horse");
            String id = target.call("CLIENT", "ID").strip().substring(1);
            cache.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", id);
            admin.call("SET", "ann:1", "v");
            assertThat(target.reply()).contains("ann:1");

            (ofTarget ? target : cache).call("AUTH", "bob", "correct horse");
            admin.call("MSET", "ann:2", "v", "bob:2", "v");

            assertThat(target.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(cache.reply()).contains("tracking-redir-broken");
        }
    }

    /** The account of clients that have not logged in is also called guest. */
    @Test
    void userNamedGuestCannotRedirectCacheInvalidationsToAnAnonymousConnection() throws Exception {
        String request = "{'username':'guest','permissions':[{'resource':'kv','action':'read'}]}";
        String token = ask("POST", "/auth/tokens", ADMIN, request).get("token").asText();
        try (RawRespConnection cache = new RawRespConnection(server.respPort());
                RawRespConnection target = new RawRespConnection(server.respPort())) {
            cache.call("AUTH", token);
            target.call("AUTH", token);
            String id = target.call("CLIENT", "ID").strip().substring(1);
            assertThat(cache.call("CLIENT", "TRACKING", "ON", "REDIRECT", id)).isEqualTo("+OK\r\n");

            target.call("RESET");

            assertThat(cache.call("CLIENT", "TRACKING", "ON", "REDIRECT", id)).contains("does not exist");
        }
    }

    @Test
    void readOnlyAclKeyPatternSurvivesRestartAndRoleChange() throws Exception {
        try (RawRespConnection admin = new RawRespConnection(server.respPort())) {
            admin.call("AUTH", ADMIN_KEY);
            admin.call("ACL", "SETUSER", "ann", "on", ">correct horse", "%R~a", "+@read");
        }
        ask("POST", "/auth/users/ann/roles", ADMIN, "{'role':'reader'}");
        assertThat(server.stop()).isTrue();
        start();
        try (RawRespConnection client = new RawRespConnection(server.respPort())) {
            client.call("AUTH", ADMIN_KEY);
            assertThat(client.call("ACL", "SETUSER", "ann", "~b", "+@write")).isEqualTo("+OK\r\n");
            client.call("AUTH", "ann", "correct horse");

            assertThat(client.call("SET", "b", "v")).isEqualTo("+OK\r\n");
            assertThat(client.call("SET", "a", "v")).startsWith("-NOPERM");
        }
    }

    @Test
    void sortAndIncrementCommandsRequireReadPermission() {
        try (Jedis admin = new Jedis("127.0.0.1", server.respPort(), 60_000);
                Jedis ann = new Jedis("127.0.0.1", server.respPort(), 60_000)) {
            admin.auth(ADMIN_KEY);
            admin.aclSetUser("ann", "on", ">correct horse", "~a:*", "%W~w:*", "+@read", "+@write");
            admin.mset("a:1", "open", "b:1", "2");
            ann.auth("ann", "correct horse");
            ann.rpush("a:list", "1");
            assertThat(ann.sort("a:list", new SortingParams().get("a:*"))).containsExactly("open");
            assertThat(ann.zadd("w:z", 1, "m")).isEqualTo(1);
            List<ThrowingCallable> refused = List.of(
                    () -> ann.sortReadonly("a:list", new SortingParams().get("b:*")),
                    () -> ann.sort("a:list", new SortingParams().by("b:*")),
                    () -> ann.sort("a:list", new SortingParams().get("w:*->absent")),
                    () -> ann.sort("a:list", "b:stored"),
                    () -> ann.zunionstore("a:union", "w:z"),
                    () -> ann.georadiusStore(
                            "a:places",
                            1,
                            1,
                            1,
                            GeoUnit.M,
                            new GeoRadiusParam(),
                            new GeoRadiusStoreParam().store("b:1")),
                    () -> ann.zaddIncr("w:z", 0, "m", new ZAddParams()));
            refused.forEach(command -> assertThatThrownBy(command).isInstanceOf(JedisAccessControlException.class));
        }
    }

    @Test
    void aclCommandsCreateListAndDeleteUsers() {
        try (Jedis admin = new Jedis("127.0.0.1", server.respPort(), 60_000)) {
            assertThatThrownBy(admin::aclWhoAmI).isInstanceOf(JedisDataException.class);
            admin.auth(ADMIN_KEY);
            assertThat(admin.aclSetUser("ann", "on", ">correct horse", "~a:*", "+@read"))
                    .isEqualTo("OK");
            assertThat(admin.aclList()).containsExactly("user ann on ~a:* resetchannels -@all +@read");
            assertThat(admin.aclGetUser("ann").getKeys()).isEqualTo("~a:*");
            assertThat(admin.aclGetUser("ann").getFlags()).containsExactly("on");
            assertThat(admin.aclUsers()).containsExactly("ann");
            try (Jedis ann = new Jedis("127.0.0.1", server.respPort(), 60_000)) {
                ann.auth("ann", "correct horse");
                assertThat(ann.aclWhoAmI()).isEqualTo("ann");
                assertThat(ann.get("a:1")).isNull();
                assertThatThrownBy(() -> ann.set("a:1", "x")).isInstanceOf(JedisAccessControlException.class);
                assertThatThrownBy(ann::aclList).hasMessageContaining("NOPERM");
                admin.aclSetUser("ann", "+@write");
                assertThat(ann.set("a:1", "x")).isEqualTo("OK");
                assertThatThrownBy(() -> ann.set("b", "x")).isInstanceOf(JedisAccessControlException.class);
                assertThatThrownBy(() -> admin.aclSetUser("ann", "<wrong horse"))
                        .hasMessageContaining("another password");
                assertThatThrownBy(() -> admin.aclSetUser("ann", "+get")).hasMessageContaining("categories");
                assertThat(admin.aclDelUser("ann", "nobody")).isEqualTo(1);
                assertThatThrownBy(() -> ann.get("a:1")).hasMessageContaining("NOAUTH");
            }
            assertThat(admin.aclGenPass()).matches("[0-9a-f]{64}");
            assertThat(admin.aclCat("write")).contains("set", "xadd", "xgroup").doesNotContain("get");
        }
    }

    @Test
    void onlyAdministratorsReadTheAuditLog() throws Exception {
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','password':'correct horse','roles':['operator']}");
        String ann = basic("ann", "correct horse");
        assertThat(status("GET", "/auth/users", ann, "")).isEqualTo(403);
        String read = "{'command':'stream.read','payload':{'room':'synap-audit','from':'0'}}";
        Eventually.until(() -> {
            try {
                String log = ask("POST", "/api/v1/command", ADMIN, read).toString();
                return log.contains("user.created")
                        && log.contains("login.succeeded")
                        && log.contains("permission.refused");
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
        assertThat(ask("POST", "/api/v1/command", ann, read).toString()).contains("NO_PERMISSION");
        assertThat(ask("POST", "/api/v1/command", ann, "{'command':'stream.rooms','payload':{}}")
                        .toString())
                .contains("\"success\":true")
                .doesNotContain("synap-audit");
        String write = "{'command':'stream.publish','payload':{'room':'synap-audit','event':'e','data':1}}";
        assertThat(ask("POST", "/api/v1/command", ADMIN, write).toString()).contains("only the server writes");
        try (Jedis admin = new Jedis("127.0.0.1", server.respPort(), 60_000)) {
            admin.auth(ADMIN_KEY);
            assertThatThrownBy(() -> admin.xadd("synap-audit", StreamEntryID.NEW_ENTRY, Map.of("a", "b")))
                    .hasMessageContaining("only the server writes");
            assertThat(admin.xlen("synap-audit")).isPositive();
            assertThatThrownBy(() -> admin.del("synap-audit")).hasMessageContaining("only the server writes");
            admin.flushAll();
            assertThat(admin.xlen("synap-audit")).isPositive();
        }
    }

    @Test
    void userAndLoginTokenStayValidAfterAServerRestart() throws Exception {
        ask("POST", "/auth/users", ADMIN, "{'username':'ann','password':'correct horse','roles':['reader']}");
        String token = ask("POST", "/auth/login", "", "{'username':'ann','password':'correct horse'}")
                .get("token")
                .textValue();
        stop();
        start();
        try (TestHttpClient again = TestHttpClient.offeringHttp2()) {
            TestRequest request = request("GET", "/auth/me", "Bearer " + token, "");
            assertThat(again.send(request).body()).contains("\"username\":\"ann\"");
        }
    }

    private JsonNode ask(String method, String path, String authorization, String json) throws Exception {
        HttpResponse<String> response = http.send(request(method, path, authorization, json));
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body());
    }

    private int status(String method, String path, String authorization, String json) throws Exception {
        return http.send(request(method, path, authorization, json), BodyHandlers.discarding())
                .statusCode();
    }

    private TestRequest request(String method, String path, String authorization, String json) {
        return server.request(path)
                .method(method, json.replace('\'', '"'))
                .asJson()
                .authorization(authorization);
    }

    private static String basic(String user, String password) {
        byte[] pair = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(pair);
    }

    /** Verifying one password takes tens of milliseconds. */
    @Test
    @FullCost
    @Tag("nightly")
    void thousandConcurrentLoginsDoNotBlockHealthChecks() throws Exception {
        String address = "http://" + server.httpAddress();
        TestRequest login = TestRequest.to(address + "/auth/me")
                .header(
                        "authorization",
                        "Basic " + Base64.getEncoder().encodeToString("a:b".getBytes(StandardCharsets.UTF_8)));
        List<CompletableFuture<HttpResponse<Void>>> logins = Stream.generate(
                        () -> http.sendAsync(login, BodyHandlers.discarding()))
                .limit(1_000)
                .toList();
        TestRequest health = TestRequest.to(address + "/health").timeout(Duration.ofSeconds(15));
        for (int i = 0; i < 20; i++) {
            assertThat(http.send(health, BodyHandlers.discarding()).statusCode())
                    .isEqualTo(200);
        }
        for (CompletableFuture<HttpResponse<Void>> each : logins) {
            assertThat(each.join().statusCode()).isIn(401, 503);
        }
    }
}
