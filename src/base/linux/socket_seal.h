// Lets a server that ends read what has arrived, and nothing that is sent later.
#pragma once

namespace alloy {

// Makes the system drop further packets for the socket without acknowledging them. The data and
// the connections that it has taken can still be had. Returns false if the system refuses.
bool seal_socket(int socket);
// A connection needs this before it is closed, so that its peer learns of the end at once.
void unseal_socket(int socket);

}  // namespace alloy
