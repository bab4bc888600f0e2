package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Pub/sub over REST, the compatibility routes and the envelope. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class PubSubRestTest {
    private HttpServerFixture server;
    private HttpTranscript transcript;

    @BeforeEach
    void start() {
        server = new HttpServerFixture();
        transcript = new HttpTranscript(server);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void publishReachesSseSubscribersAndUpdatesStats() throws Exception {
        try (SseTestClient events = SseTestClient.open(server, "/api/v1/pubsub/live?channels=a.b,a.*,z")) {
            assertThat(events.next()).startsWith("event: connected");
            transcript.talk("""
                POST /api/v1/channels/a.b/messages {'payload':{'x':1},'metadata':{'k':'v'}} -> 200 {'message_id':'1','topic':'a.b','subscribers_matched':2}
                POST /api/v1/channels/q/messages {'payload':1}          -> 200 {'message_id':'2','topic':'q','subscribers_matched':0}
                POST /api/v1/channels/q/messages {}                     -> 400 INVALID_ARGUMENT
                POST /api/v1/channels/q/messages {'payload':1,'x':2}    -> 400 INVALID_ARGUMENT
                POST /pubsub/a.c/publish {'data':'text'}                -> 200 {'message_id':'3','topic':'a.c','subscribers_matched':1}
                GET /api/v1/channels                                    -> 200 {'data':[{'channel':'a.b','subscriptions':1},{'channel':'z','subscriptions':1}],'metadata':{'limit':100,'total':2,'cursor':null}}
                GET /api/v1/channels?match=z*                           -> 200 {'data':[{'channel':'z','subscriptions':1}],'metadata':{'limit':100,'total':1,'cursor':null}}
                GET /api/v1/channels/a.b                                -> 200 {'topic':'a.b','subscriber_count':1}
                GET /pubsub/topics                                      -> 200 {'topics':['a.b','z'],'count':2}
                GET /pubsub/a.b/info                                    -> 200 {'topic':'a.b','subscriber_count':1}
                """);
            assertThat(events.next())
                    .contains("event: message\ndata: {\"type\":\"message\",\"message_id\":\"1\",\"topic\":\"a.b\","
                            + "\"payload\":{\"x\":1},\"metadata\":{\"k\":\"v\"},\"timestamp\":");
            assertThat(events.next()).contains("\"payload\":\"text\"");
            assertThat(transcript.ask("GET /pubsub/stats", ""))
                    .isEqualTo("200 {'total_topics':2,'total_subscribers':3,'total_wildcard_subscriptions':1,"
                            + "'messages_published':3,'messages_delivered':3,'slow_consumers':0}");
            assertThat(transcript.command("pubsub.publish", "{'topic':'z','payload_base64':'AAH/'}"))
                    .isEqualTo("{'message_id':'4','topic':'z','subscribers_matched':1}");
            assertThat(events.next()).contains("\"payload_base64\":\"AAH/\"");
        }
    }

    @Test
    void restSubscribeRegistersASubscriberIdWithoutAnOpenConnection() {
        transcript.talk("""
            POST /pubsub/subscribe {'topics':['a','b.*'],'subscriber_id':'s'} -> 200 {'subscriber_id':'s','topics':['a','b.*'],'subscription_count':2}
            POST /pubsub/subscribe {'topics':['c'],'subscriber_id':'s'} -> 200 {'subscriber_id':'s','topics':['c'],'subscription_count':3}
            POST /pubsub/a/publish {'data':1}                       -> 200 {'message_id':'1','topic':'a','subscribers_matched':1}
            POST /pubsub/unsubscribe {'subscriber_id':'s','topics':['a','x']} -> 200 {'unsubscribed':1}
            POST /pubsub/unsubscribe {'subscriber_id':'s'}          -> 200 {'unsubscribed':2}
            POST /pubsub/unsubscribe {'subscriber_id':'s'}          -> 200 {'unsubscribed':0}
            POST /pubsub/subscribe {'topics':[]}                    -> 400 INVALID_ARGUMENT
            """);
        assertThat(transcript.command("pubsub.subscribe", "{'topics':['z'],'subscriber_id':'t'}"))
                .isEqualTo("{'subscriber_id':'t','topics':['z'],'subscription_count':1}");
    }

    /** Each JSON value is delivered with the type that it was published with. */
    @Test
    void payloadKeepsItsJsonTypeOnDelivery() throws Exception {
        try (SseTestClient events = SseTestClient.open(server, "/api/v1/pubsub/live?channels=a")) {
            assertThat(events.next()).startsWith("event: connected");
            for (String value : List.of("'42'", "42", "'true'", "true", "'{}'", "{}", "'null'", "'[1]'", "'x'")) {
                assertThat(transcript.command("pubsub.publish", "{'topic':'a','payload':" + value + "}"))
                        .contains("'subscribers_matched':1");
                String event = events.next();
                while (event.startsWith(":")) {
                    event = events.next();
                }
                assertThat(event.replace('"', (char) 39)).contains("'payload':" + value + ",");
            }
        }
    }
}
