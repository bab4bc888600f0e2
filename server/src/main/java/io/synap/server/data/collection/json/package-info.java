/** Named (JSON and protobuf) commands for collections and scripts. They delegate to the RESP handlers. */
@NullMarked
package io.synap.server.data.collection.json;

import org.jspecify.annotations.NullMarked;
