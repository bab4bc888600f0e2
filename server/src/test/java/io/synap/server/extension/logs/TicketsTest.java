package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.NewEvent;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.extension.LogServerFixture;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the HTTP API for tickets. */
class TicketsTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final AnalysisFixture analyses = AnalysisFixture.of(server);
    private final String tickets = analyses.path("/mcp/tickets");

    /** @param json the request body, with single quotes in place of double quotes */
    private LogServerFixture.Answer create(String json) {
        return server.post(tickets, json.replace('\'', '"'));
    }

    private LogServerFixture.Answer change(String id, String json) {
        return server.send("PATCH", tickets + "/" + id, json.replace('\'', '"'));
    }

    private List<String> titles(String query) {
        return server.get(tickets + "?" + query).ok().path("data").findValuesAsText("title");
    }

    @Test
    void logExcerptsInAnIssueTicketAreRedactedAndOutliveTheirAnalysis() {
        JsonNode analysis = analyses.of(AnalysisFixture.log(3, _ -> "ERROR login failed with password=hunter2xyz"));
        String id = analysis.path("id").asText();
        String pattern = analysis.at("/result/patterns/0/pattern_id").asText();
        String request = "{'id':'login','title':'Logins fail','analysis':'" + id + "','patterns':['" + pattern + "']}";
        JsonNode created = create(request).ok();
        server.delete(analyses.path("/analyses/" + id + "?hard=true")).ok();
        server.delete(analyses.path("/files/" + analysis.path("file").asText())).ok();

        JsonNode evidence = server.get(tickets + "/login").ok().path("evidence");

        assertThat(evidence).isEqualTo(created.path("evidence"));
        assertThat(evidence.path("records").asInt()).isEqualTo(3);
        assertThat(evidence.at("/linked_patterns/0/example").asText())
                .endsWith("login failed with password=[secret-1]");
        assertThat(evidence.toString()).doesNotContain("hunter2xyz");
        assertThat(created.path("link").asText())
                .endsWith("/#/logs?name=" + analyses.project() + "&tab=tickets&ticket=login");
        assertThat(create(request).status())
                .as("a repetition needs no analysis")
                .isEqualTo(200);
    }

    @Test
    void concurrentIdenticalRequestsCreateASingleTicket() {
        List<CompletableFuture<LogServerFixture.Answer>> sent = IntStream.range(0, 8)
                .mapToObj(_ -> CompletableFuture.supplyAsync(
                        () -> create("{'title':'Disk full'}"), Thread::startVirtualThread))
                .toList();

        assertThat(sent.stream().map(each -> each.join().status()))
                .containsOnly(200, 201)
                .containsOnlyOnce(201);
        assertThat(titles("")).containsExactly("Disk full");
    }

    @Test
    void titleOfAResolvedTicketCanBeReusedForANewTicket() {
        String first = create("{'title':'Disk full'}").ok().path("id").asText();
        change(first, "{'status':'resolved'}").ok();

        assertThat(create("{'title':'Disk full'}").status()).isEqualTo(201);
        assertThat(titles("")).hasSize(2);
        assertThat(titles("status=open")).hasSize(1);
    }

    @Test
    void ticketCanBeUpdatedSearchedAndDeleted() {
        create("{'id':'a','title':'Slow','description':'the cache is cold'}").ok();
        create("{'id':'b','title':'Down','severity':'critical'}").ok();

        assertThat(create("{'id':'a','title':'Other'}").code()).isEqualTo("TICKET_EXISTS");
        assertThat(change("a", "{'status':'in_progress','severity':'high'}")
                        .ok()
                        .path("status")
                        .asText())
                .isEqualTo("in_progress");
        assertThat(create("{'id':'a','title':'Slow','description':'the cache is cold'}")
                        .status())
                .as("a late repetition")
                .isEqualTo(200);
        assertThat(titles("severity__gte=high&order_by=severity")).containsExactly("Slow", "Down");
        assertThat(titles("search=cache")).containsExactly("Slow");
        server.delete(tickets + "/a").ok();
        assertThat(server.get(tickets + "/a").code()).isEqualTo("TICKET_NOT_FOUND");
        assertThat(titles("")).containsExactly("Down");
    }

    @Test
    void issueTicketWithAnInvalidTitleSeverityOrIdIsRejectedAndNotStored() {
        Map.of(
                        "{'title':' '}",
                        "title has 1 to 200",
                        "{'title':'a\\nb'}",
                        "control characters",
                        "{'title':'a','description':'" + "x".repeat(4001) + "'}",
                        "at most 4000",
                        "{'title':'a','severity':'urgent'}",
                        "low, medium, high, critical",
                        "{'title':'a','id':'a/b'}",
                        "the id of a ticket",
                        "{'title':'a','analysis':'x'}",
                        "ANALYSIS_NOT_FOUND",
                        "{'title':'a','patterns':['p0000000000000000']}",
                        "PATTERN_NOT_FOUND",
                        "{'title':'a','patterns':[" + "'p',".repeat(10) + "'p']}",
                        "at most 10")
                .forEach(
                        (request, message) -> assertThat(create(request).text()).contains(message));

        assertThat(titles("")).isEmpty();
        assertThat(change("a", "{}").text()).contains("status or severity is missing");
    }

    @Test
    void ticketsAreLimitedPerProjectAndDeletedWithTheProject() {
        create("{'id':'first','title':'a'}").ok();
        LogProjectRooms rooms = server.store().rooms(analyses.project());
        byte[] stored = rooms.tickets().get(0).value();
        rooms.tickets()
                .publishAll(IntStream.range(0, 999)
                        .mapToObj(i -> NewEvent.of(stored).key("t" + i))
                        .toList());

        assertThat(create("{'title':'b'}").text()).contains("LIMIT_REACHED", "delete those that are closed");
        server.delete(tickets + "/first").ok();
        create("{'title':'b'}").ok();
        server.delete(analyses.path("?hard=true")).ok();
        assertThat(rooms.tickets().infoIfExists()).isEmpty();
    }
}
