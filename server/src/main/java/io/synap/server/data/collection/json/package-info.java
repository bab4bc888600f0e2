/** Named (JSON and protobuf) commands for collections, scripts and transactions. They delegate to the RESP handlers. */
@NullMarked
package io.synap.server.data.collection.json;

import org.jspecify.annotations.NullMarked;
