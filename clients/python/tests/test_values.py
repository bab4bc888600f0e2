"""Values that JSON changes, with and without `exact_values`."""

from collections.abc import Callable

from synap import Message, Synap

from .servers import LIMIT, ClientTest, take

SECONDS = 1798660304.5098379


class ValueTest(ClientTest):
    def setUp(self) -> None:
        super().setUp()
        self.exact = self.closing(Synap(self.server.url, exact_values=True)).within(LIMIT)
        self.client.rooms.create(self.name)

    def test_keys_and_tuples_are_converted_unless_values_are_exact(self) -> None:
        name = self.name
        self.client.queues.create(name)
        self.client.topics.create(f"{name}-topic", 1)
        writes: list[Callable[[Synap, object], object]] = [
            lambda client, value: client.kv.set(name, value),
            lambda client, value: client.kv.set_all({name: value}),
            lambda client, value: client.lists.json().add_last(f"{name}:list", value),
            lambda client, value: client.queues.publish(name, value),
            lambda client, value: client.queues.publish_all(name, [value]),
            lambda client, value: client.rooms.publish(name, value),
            lambda client, value: client.topics.publish(f"{name}-topic", value),
            lambda client, value: client.pubsub.publish(name, value),
            lambda client, value: client.presence.join(name, "ann", value),
            lambda client, value: client.rooms.follow(name, member="bob", info=value),
        ]
        for write in writes:
            write(self.client, {"a": {7: (1, 2)}})
            for inexact in ({"a": {7: 1}}, {"a": [(1, 2)]}):
                self.assertRaisesRegex(TypeError, "exact_values", write, self.exact, inexact)
        converted = {"a": {"7": [1, 2]}}
        self.assertEqual(self.client.kv.get_json(name), converted)
        self.assertEqual(self.client.queues.receive(name)[0].json(), converted)
        self.assertEqual([event.data for event in self.client.rooms.read(name).events], [converted])

    def test_long_number_arrives_as_a_number(self) -> None:
        with self.client.pubsub.subscribe(self.name) as messages:
            for client in (self.client, self.exact):
                client.rooms.publish(self.name, SECONDS)
                client.pubsub.publish(self.name, SECONDS)
                self.assertEqual(take(messages, Message).payload, SECONDS)
        self.assertEqual([event.data for event in self.client.rooms.read(self.name).events], [SECONDS, SECONDS])

    def test_exact_values_keep_exponents_and_the_sign_of_zero(self) -> None:
        with self.client.pubsub.subscribe(self.name) as messages:
            for value in (1.23456789e-06, [-0.0], [SECONDS]):
                self.exact.pubsub.publish(self.name, value)
                self.assertEqual(repr(take(messages, Message).payload), repr(value))
