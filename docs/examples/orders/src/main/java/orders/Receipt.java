package orders;

import java.time.Instant;

record Receipt(String orderId, String text, Instant issuedAt) {}
