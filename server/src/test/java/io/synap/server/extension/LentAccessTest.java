package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomSettings;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture.Answer;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Share links, notification channels and tokens end with the access behind them. JSON is written with single quotes. */
@Tag("ci")
final class LentAccessTest {
    private static final String ADMIN = "Bearer the-key-of-the-administrator";
    private static final String PASSWORD = "correct horse";
    private static final String GRANTS = "'permissions':[{'resource':'logs:*','actions':['read','configure']},"
            + "{'resource':'stream:*','actions':['write','configure']},{'resource':'sessions','actions':['write']}]";

    private static String[] settings = {};
    private static LogServerFixture server;

    private record Link(String id, String path) {
        int open() {
            return server.get(path).status();
        }

        String status() {
            return ask(ADMIN, "GET projects/shop/share?id=" + id, "")
                    .ok()
                    .at("/data/0/status")
                    .asText();
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        settings = new String[] {
            "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), ADMIN.substring("Bearer ".length())),
            "persistence.enabled=true",
            "persistence.dir=" + folder.resolve("data")
        };
        server = LogServerFixture.start(settings);
        ask(ADMIN, "POST projects", "{'id':'shop'}").ok();
        ask(ADMIN, "POST projects/shop/files?wait=true", "ERROR no card").ok();
        ask(ADMIN, "POST projects/shop/analyses", "{'wait':true}").ok();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static void restart() {
        server.close();
        server = LogServerFixture.start(settings);
    }

    private static Answer ask(String authorization, String request, String json) {
        String[] line = request.split(" ", 2);
        return server.send(line[0], "/api/v1/" + line[1], json.replace('\'', '"'), "authorization", authorization);
    }

    private static String user(String name) {
        ask(ADMIN, "POST auth/users", "{'username':'%s','password':'%s',%s}".formatted(name, PASSWORD, GRANTS))
                .ok();
        return "Basic " + Base64.getEncoder().encodeToString((name + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8));
    }

    private static String bearer(Answer answer) {
        return "Bearer " + answer.ok().path("token").asText();
    }

    private static String login(String name) {
        return bearer(ask(ADMIN, "POST auth/login", "{'username':'%s','password':'%s'}".formatted(name, PASSWORD)));
    }

    private static String token(String issuer, String name) {
        return bearer(ask(issuer, "POST auth/tokens", "{'username':'" + name + "'," + GRANTS + "}"));
    }

    private static Link share(String creator) {
        return share(creator, "shop", "latest");
    }

    private static Link share(String creator, String project, String analysis) {
        JsonNode link = ask(creator, "POST projects/" + project + "/share", "{'analysis_id':'" + analysis + "'}")
                .ok();
        return new Link(
                link.path("id").asText(), URI.create(link.path("url").asText()).getPath());
    }

    @Test
    void linkWorksOnlyWhileItsCreatorMayReadTheProject() {
        Link link = share(user("ann"));
        ask(ADMIN, "POST auth/users/ann/password", "{'new_password':'another horse'}")
                .ok();
        assertThat(link.open()).isEqualTo(200);

        for (String change : List.of("'enabled':false", "'permissions':[{'resource':'logs:other','action':'read'}]")) {
            ask(ADMIN, "PATCH auth/users/ann", "{" + change + "}").ok();
            assertThat(link.open()).as(change).isEqualTo(410);
            assertThat(link.status()).isEqualTo("suspended");

            ask(ADMIN, "POST auth/users/ann/enable", "").ok();
            ask(ADMIN, "PATCH auth/users/ann", "{" + GRANTS + "}").ok();
            assertThat(link.open()).isEqualTo(200);
        }
    }

    @Test
    void linkOfARemovedUserStaysEndedForAnotherUserOfThatNameAndAfterARestart() {
        Link link = share(user("bob"));
        Link other = share(ADMIN);

        ask(ADMIN, "DELETE auth/users/bob", "").ok();
        user("bob");
        restart();

        assertThat(List.of(link.open(), other.open())).containsExactly(410, 200);
    }

    @Test
    void linkEndsWithTheKeyOrTheRevokedTokenThatCreatedIt() {
        JsonNode key = ask(user("cy"), "POST auth/keys", "{'name':'app'}").ok().path("key");
        String backend = "Bearer " + key.path("key").asText();
        List<Link> links = List.of(share(token(backend, "guest-1")), share(token(backend, "guest-2")), share(backend));

        ask(backend, "POST auth/disconnect", "{'username':'guest-1','issuer':'own'}")
                .ok();
        assertThat(links).map(Link::open).containsExactly(410, 200, 200);
        assertThat(share(token(backend, "guest-1")).open()).isEqualTo(200);

        ask(ADMIN, "DELETE auth/keys/" + key.path("id").asText(), "").ok();
        assertThat(links).map(Link::open).containsOnly(410);
    }

    @Test
    void linkThatStoresOnlyTheNameOfItsCreatorEndsWithThatUser() {
        Link link = share(user("dee"));
        removeFields("{logs}:shares", link.id(), "grantor");
        restart();
        assertThat(link.open()).isEqualTo(200);

        ask(ADMIN, "DELETE auth/users/dee", "").ok();

        assertThat(link.open()).isEqualTo(410);
    }

    @Test
    void channelOfARemovedUserGetsAlertsWithoutLogTextUntilAReaderSavesIt() {
        ask(ADMIN, "POST projects", "{'id':'hr'}").ok();
        ask(user("eve"), "POST projects/hr/alerts/channels", "{'id':'ops','type':'room','room':'hr-alerts'}")
                .ok();
        assertThat(alertFor("hr", "first")).contains("dismissal first");

        ask(ADMIN, "DELETE auth/users/eve", "").ok();
        assertThat(alertFor("hr", "second")).contains("withheld").doesNotContain("dismissal second");

        ask(ADMIN, "PUT projects/hr/alerts/channels/ops", "{}").ok();
        assertThat(alertFor("hr", "third")).contains("dismissal third");
    }

    @Test
    void channelThatStoresNoAccountGetsAlertsWithoutLogTextUntilAReaderSavesIt() {
        ask(ADMIN, "POST projects", "{'id':'old'}").ok();
        ask(ADMIN, "POST projects/old/alerts/channels", "{'id':'ops','type':'room','room':'old-alerts'}")
                .ok();
        removeFields("{logs}:catalogue", "channel/old/ops", "grantor");
        restart();
        assertThat(alertFor("old", "first")).contains("withheld").doesNotContain("dismissal first");

        ask(ADMIN, "PUT projects/old/alerts/channels/ops", "{}").ok();
        assertThat(alertFor("old", "second")).contains("dismissal second");
    }

    /** Gives a stored row the form of version 1.2. */
    private static void removeFields(String room, String keySuffix, String... fields) {
        CompactedTable table = new CompactedTable(server.client(), room);
        RoomEvent<byte[]> event = table.scan()
                .filter(each -> each.key().orElse("").endsWith(keySuffix))
                .findFirst()
                .orElseThrow();
        NewEvent<byte[]> row = CompactedTable.row(
                event.key().orElseThrow(),
                SnakeCaseJson.read(event.value(), ObjectNode.class).without(List.of(fields)));
        table.durable().publish(event.type().map(row::type).orElse(row));
    }

    @Test
    void linkOfAGuestEndsWithTheFirstAccount() {
        try (LogServerFixture open = LogServerFixture.start()) {
            String project = "/api/v1/projects/" + open.newProject();
            open.post(project + "/analyses", "{\"wait\":true}").ok();
            JsonNode link = open.post(project + "/share", "{\"analysis_id\":\"latest\"}")
                    .ok();
            String path = URI.create(link.path("url").asText()).getPath();
            assertThat(open.get(path).status()).isEqualTo(200);

            String root = "{'username':'root','password':'" + PASSWORD + "','roles':['admin']}";
            open.post("/api/v1/auth/users", root.replace('\'', '"')).ok();

            assertThat(open.get(path).status()).isEqualTo(410);
        }
    }

    /** Analyses a room, after an analysis of the project's own records. Returns the id. */
    private static String analyseRoom(String project, String room) {
        ask(ADMIN, "POST projects", "{'id':'" + project + "'}").ok();
        ask(ADMIN, "POST projects/" + project + "/files?wait=true", "ERROR no card")
                .ok();
        ask(ADMIN, "POST projects/" + project + "/analyses", "{'wait':true}").ok();
        RoomHandle events = new RoomHandle(server.client(), room);
        events.getOrCreate(RoomSettings.unchanged());
        events.publish(NewEvent.of("ERROR dismissal of Quixote failed".getBytes(StandardCharsets.UTF_8)));
        return ask(ADMIN, "POST projects/" + project + "/analyses", "{'room':'" + room + "','wait':true}")
                .ok()
                .path("id")
                .asText();
    }

    @Test
    void analysisOfARoomIsShownOnlyToReadersOfThatRoom() {
        String id = analyseRoom("staff", "payroll");
        for (String ticket : List.of("new", "old")) {
            ask(ADMIN, "POST projects/staff/mcp/tickets", "{'id':'" + ticket + "','title':'T','analysis':'" + id + "'}")
                    .ok();
        }
        removeFields("{logs}:tickets:staff", "old", "evidence_room");
        String reader = user("gus");
        ask(ADMIN, "PATCH auth/users/gus", "{'permissions':[{'resource':'logs:*','actions':['*']}]}")
                .ok();

        for (String line : List.of(
                "GET projects/staff/analyses ",
                "GET projects/staff/analyses/latest/export/json ",
                "GET projects/staff/mcp/context ",
                "GET projects/staff/mcp/tickets/new ",
                "GET projects/staff/mcp/tickets/old ",
                "PATCH projects/staff/mcp/tickets/new {'status':'closed'}",
                "POST projects/staff/explain {}",
                "POST projects/staff/explain {'preview':true}")) {
            String request = line.substring(0, line.lastIndexOf(' '));
            String body = line.substring(request.length() + 1);
            assertThat(ask(ADMIN, request, body).ok().toString()).as(line).containsAnyOf("payroll", "Quixote");
            assertThat(ask(reader, request, body).ok().toString()).as(line).doesNotContain("payroll", "Quixote");
        }
        for (String line : List.of(
                "GET projects/staff/analyses/ID ",
                "GET projects/staff/analyses/ID/comparison  ",
                "GET projects/staff/analyses/ID/export/html ",
                "GET projects/staff/analyses/ID/export/csv ",
                "GET analyses/ID/metrics ",
                "GET projects/staff/mcp/context?analysis=ID ",
                "POST projects/staff/mcp/tickets {'title':'T','analysis':'ID'}",
                "POST projects/staff/explain {'analysis':'ID','preview':true}",
                "POST projects/staff/share {'analysis_id':'ID'}")) {
            String[] parts = line.replace("ID", id).split(" ", 3);
            String request = parts[0] + " " + parts[1];
            assertThat(ask(ADMIN, request, parts[2]).status()).as(line).isNotEqualTo(403);
            assertThat(ask(reader, request, parts[2]).text())
                    .as(line)
                    .contains("NO_PERMISSION")
                    .doesNotContain("payroll");
        }
    }

    @Test
    void linkToTheAnalysisOfARoomWorksOnlyWhileItsCreatorMayReadTheRoom() {
        String id = analyseRoom("board", "minutes");
        String creator = user("hal");
        String grants = "{'permissions':[{'resource':'logs:*','actions':['*']},{'resource':'%s','actions':['read']}]}";
        ask(ADMIN, "PATCH auth/users/hal", grants.formatted("stream:minutes")).ok();
        List<Link> links = List.of(share(creator, "board", id), share(creator, "board", id));
        removeFields("{logs}:shares", links.getLast().id(), "room", "grantor");
        restart();
        assertThat(links).map(Link::open).containsOnly(200);

        ask(ADMIN, "PATCH auth/users/hal", grants.formatted("stream:other")).ok();

        assertThat(links).map(Link::open).containsOnly(410);
        assertThat(ask(ADMIN, "GET projects/board/share?id=" + links.getFirst().id(), "")
                        .text())
                .contains("suspended");
    }

    /** Fires a rule of this name, and returns all that the channel has received. */
    private static String alertFor(String project, String word) {
        ask(
                        ADMIN,
                        "POST projects/" + project + "/alerts/rules",
                        "{'id':'rule-" + word + "','type':'rate','threshold':0,'level':'error','interval_ms':1000,"
                                + "'filters':{'search':'" + word + "'},'channels':['ops']}")
                .ok();
        ask(ADMIN, "POST projects/" + project + "/logs", "['ERROR dismissal " + word + "']")
                .ok();
        String events = "GET streams/" + project + "-alerts/events";
        Eventually.untilAskingRarely(() -> ask(ADMIN, events, "").text().contains("rule-" + word));
        return ask(ADMIN, events, "").text();
    }

    @Test
    void logoutEndsOnlyItsOwnTokenAlsoAfterARestart() {
        String password = user("fay");
        List<String> ended = List.of(login("fay"), token(password, "visitor"));
        List<String> others = List.of(login("fay"), token(password, "visitor"), password);
        Link link = share(ended.getFirst());

        ended.forEach(token -> ask(token, "POST auth/logout", "").ok());
        String later = login("fay");
        restart();

        assertThat(ended).allMatch(token -> ask(token, "GET auth/me", "").status() == 401);
        assertThat(others).allMatch(token -> ask(token, "GET auth/me", "").status() == 200);
        ask(later, "GET auth/me", "").ok();
        assertThat(link.open()).isEqualTo(200);
        assertThat(ask(password, "POST auth/logout", "").code()).isEqualTo("INVALID_ARGUMENT");
    }
}
