package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.PermissionGrant;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** A job type uses the permissions of its queue. Jobs that the server itself executes need additional permissions. */
class JobPermissionTest {
    private static final AccountFixture lab = AccountFixture.withAdministrator();
    private static final HttpServerFixture server = new HttpServerFixture(new AccessControl(lab.accounts, List.of()));

    @AfterAll
    static void stop() {
        server.close();
        lab.close();
    }

    private static String key(String type, String... actions) {
        return lab.key(List.of(PermissionGrant.of("queue:{logs}:jobs:" + type, List.of(actions))), 0);
    }

    private static String ask(String key, String line, String body) {
        HttpResponse<byte[]> answer =
                server.send(line.replace(" /", " /api/v1/"), body.replace('\'', '"'), "authorization", "Bearer " + key);
        return answer.statusCode() + " " + HttpServerFixture.text(answer);
    }

    @Test
    void jobActionsRequirePermissionAndUnauthorizedJobTypesAreHidden() {
        String owner = key("secret", "read", "write", "configure");
        String other = key("mine", "*");
        String schedule = "{'id':'nightly','type':'secret','cron':'@yearly'}";
        assertThat(ask(other, "POST /jobs", "{'type':'secret','handler':'worker'}"))
                .startsWith("403");
        assertThat(ask(owner, "POST /jobs", "{'type':'secret','handler':'worker'}"))
                .startsWith("201");
        assertThat(ask(key("secret", "configure"), "POST /jobs/schedules", schedule))
                .startsWith("403");
        assertThat(ask(owner, "POST /jobs/schedules", schedule)).startsWith("201");
        assertThat(ask(key("secret", "read"), "POST /jobs/secret/run", "{}")).startsWith("403");
        assertThat(ask(key("secret", "write"), "POST /jobs/secret/run", "{'key':'k'}"))
                .startsWith("202");
        assertThat(ask(key("secret", "read"), "POST /queues/%7Blogs%7D:jobs:secret/receive", "{}"))
                .contains("1-1");
        assertThat(ask(key("secret", "read"), "POST /jobs/secret/progress", "{'receipt':'1-1'}"))
                .startsWith("200");

        for (String list : List.of("", "/runs", "/schedules")) {
            assertThat(ask(owner, "GET /jobs" + list, "")).contains("secret");
            assertThat(ask(other, "GET /jobs" + list, "")).contains("\"total\":0");
        }
        for (String line : List.of(
                "GET /jobs/secret",
                "GET /jobs/absent",
                "PUT /jobs/secret",
                "DELETE /jobs/secret",
                "POST /jobs/secret/run")) {
            assertThat(ask(other, line, "")).as(line).startsWith("403");
        }
        assertThat(ask(other, "POST /jobs/secret/progress", "{'receipt':'1-1'}"))
                .startsWith("403");
        for (String line : List.of(
                "GET /jobs/runs/secret:k",
                "GET /jobs/schedules/nightly",
                "GET /jobs/times?schedule=nightly",
                "POST /jobs/schedules/nightly/run",
                "POST /jobs/schedules/nightly/pause",
                "DELETE /jobs/schedules/nightly")) {
            assertThat(ask(other, line, "")).as(line).startsWith("404");
        }
    }

    @Test
    void typeWithAHashTagIsAuthorizedByItsOwnQueueAlsoInATransaction() {
        String owner = lab.key(List.of(PermissionGrant.of("queue:synap-jobs:{shop}*", List.of("*"))), 0);
        String step = "{'command':'transaction.run','payload':{'commands':[{'command':'jobs.%s','payload':{%s}}]}}";
        String start = step.formatted("run", "'type':'{shop}mail','key':'k'");
        String cancel = step.formatted("cancel", "'id':'{shop}mail:k'");
        assertThat(ask(owner, "POST /jobs", "{'type':'{shop}mail','handler':'worker'}"))
                .startsWith("201");
        assertThat(ask(owner, "POST /command", start)).contains("waiting");
        assertThat(ask(owner, "GET /jobs/%7Bshop%7Dmail/runs", "")).contains("{shop}mail:k");

        String other = key("*", "*");
        assertThat(ask(other, "POST /jobs/%7Bshop%7Dmail/run", "{}")).startsWith("403");
        assertThat(ask(other, "GET /jobs/%7Bshop%7Dmail/runs", "")).startsWith("403");
        assertThat(ask(other, "GET /jobs/runs/%7Bshop%7Dmail:k", "")).startsWith("404");
        assertThat(ask(other, "POST /command", start)).contains("NO_PERMISSION");
        assertThat(ask(other, "POST /command", cancel)).contains("JOB_NOT_FOUND");
        assertThat(ask(owner, "POST /command", cancel)).contains("cancelled");
    }

    @Test
    void nameOfAUserSelectsJobQueuesOnlyBelowTheirPrefix() {
        byte[] queue = "synap-jobs:{shop}mail".getBytes(StandardCharsets.UTF_8);
        BiPredicate<String, String> allows = (resource, user) -> EffectivePermissions.of(
                        List.of(PermissionGrant.of(resource, List.of("read"))), user)
                .allows(PermissionDomain.QUEUE, Permission.READ, queue);

        assertThat(allows.test("queue:${user}:*", "synap-jobs")).isFalse();
        assertThat(allows.test("queue:synap-jobs:{${user}}*", "shop")).isTrue();
        assertThat(allows.test("queue:synap-jobs:{${user}}*", "other")).isFalse();
    }

    @Test
    void updateResponseOmitsJobDetailsWithoutReadPermission() {
        String owner = key("blind", "*");
        String blind = key("blind", "write", "configure");
        ask(owner, "POST /jobs", "{'type':'blind','handler':'worker','description':'hidden'}");
        ask(owner, "POST /jobs/schedules", "{'id':'b','type':'blind','cron':'@yearly','payload':'hidden'}");
        ask(owner, "POST /jobs/blind/run", "{'key':'k','correlation_id':'hidden'}");
        String queue = "'type':'blind','queue':'{logs}:jobs:blind'}";

        Map.of(
                        "POST /jobs/blind/run", "{'id':'blind:k'," + queue,
                        "PUT /jobs/blind", "{" + queue,
                        "PUT /jobs/schedules/b", "{'id':'b','type':'blind','paused':",
                        "POST /jobs/schedules/b/pause", "{'id':'b','type':'blind','paused':true}",
                        "POST /jobs/schedules/b/resume", "{'id':'b','type':'blind','paused':false}")
                .forEach((line, shown) -> {
                    String body = line.endsWith("/run") ? "{'key':'k'}" : "{}";
                    assertThat(ask(blind, line, body))
                            .startsWith("200 " + shown.replace('\'', '"'))
                            .doesNotContain("hidden");
                    assertThat(ask(owner, line, body)).as(line).contains("hidden");
                });
    }

    @Test
    void callerWithoutReadPermissionLearnsNoResult() {
        String owner = key("quiet", "*");
        String writer = key("quiet", "write");
        ask(owner, "POST /jobs", "{'type':'quiet','handler':'worker','description':'hidden'}");
        ask(owner, "POST /jobs/quiet/run", "{'key':'done'}");
        ask(owner, "POST /queues/%7Blogs%7D:jobs:quiet/receive", "{}");
        ask(owner, "POST /jobs/quiet/progress", "{'receipt':'1-1','complete':true,'result':'hidden'}");
        String shown = "200 {\"id\":\"quiet:done\",\"type\":\"quiet\",\"queue\":\"{logs}:jobs:quiet\"}";

        assertThat(ask(owner, "POST /jobs/quiet/run", "{'key':'done','wait_ms':1}"))
                .contains("hidden");
        assertThat(ask(writer, "POST /jobs/quiet/run", "{'key':'done','wait_ms':1}"))
                .startsWith("403");
        assertThat(ask(writer, "POST /jobs/quiet/run", "{'key':'other','wait_ms':1}"))
                .startsWith("403");
        assertThat(ask(owner, "GET /jobs/runs/quiet:other", "")).startsWith("404");
        assertThat(ask(writer, "GET /jobs/runs/quiet:done?wait_ms=1", "")).startsWith("403");
        assertThat(ask(writer, "POST /jobs/runs/quiet:done/cancel", "")).isEqualTo(shown);
        assertThat(ask(key("quiet", "read"), "POST /jobs/runs/quiet:done/cancel", ""))
                .startsWith("403");
        assertThat(ask(key("mine", "*"), "POST /jobs/runs/quiet:done/cancel", ""))
                .startsWith("404");
        assertThat(ask(key("quiet", "configure"), "POST /jobs", "{'type':'quiet','handler':'worker','upsert':true}"))
                .startsWith("200")
                .doesNotContain("hidden");
    }

    @Test
    void runningOrSchedulingABuiltInJobRequiresAdminPermission() {
        String operator = key("*", "read", "write", "configure");
        for (String line : List.of(
                "POST /jobs/CLEANUP_LOGS/run",
                "PUT /jobs/CLEANUP_LOGS",
                "PUT /jobs/schedules/CLEANUP_LOGS",
                "POST /jobs/schedules/CLEANUP_LOGS/run",
                "POST /jobs/schedules/CLEANUP_LOGS/pause")) {
            assertThat(ask(operator, line, "{}")).as(line).startsWith("403").contains("admin");
        }
        assertThat(ask(operator, "POST /jobs/schedules", "{'id':'s','type':'CLEANUP_LOGS','cron':'@daily'}"))
                .startsWith("403");
        assertThat(ask(lab.key(List.of(PermissionGrant.of("*", List.of("*"))), 0), "POST /jobs/HEALTH_CHECK/run", "{}"))
                .startsWith("202");
    }
}
