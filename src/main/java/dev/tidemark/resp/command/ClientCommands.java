package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;

/** The commands about the connection itself. */
final class ClientCommands {
    private ClientCommands() {}

    static void ping(Reply reply) {
        if (reply.request.count() > 2) {
            throw Command.wrongNumber("ping");
        }
        if (reply.request.count() == 1) {
            reply.out.word("PONG");
        } else {
            reply.out.bytes(reply.request.word(1));
        }
    }

    static void echo(Reply reply) {
        reply.out.bytes(reply.request.word(1));
    }

    static void quit(Reply reply) {
        reply.isLast = true;
        reply.out.word("OK");
    }

    static void reset(Reply reply) {
        reply.client.reset();
        reply.out.word("RESET");
    }

    static void select(Reply reply) {
        if (reply.request.number(1) != 0) {
            throw ErrorReply.error("DB index is out of range: Tidemark has only database 0");
        }
        reply.out.word("OK");
    }

    /** {@code AUTH [user] token}. The user's name is ignored, because a token is enough. */
    static void authenticate(Reply reply) {
        Request request = reply.request;
        if (request.count() > 3) {
            throw ErrorReply.syntax();
        }
        reply.client.authenticate(request.text(request.count() - 1));
        reply.out.word("OK");
    }

    /** {@code HELLO [version [AUTH user token] [SETNAME name]]}. */
    static void hello(Reply reply) {
        Request request = reply.request;
        Client client = reply.client;
        long version = client.protocol;
        if (request.count() > 1) {
            version = request.number(1, ErrorReply.error("Protocol version is not an integer or out of range"));
            if (version < 2 || version > 3) {
                throw new ErrorReply("NOPROTO unsupported protocol version");
            }
        }
        int i = 2;
        while (i < request.count()) {
            if (request.name(i).equals("auth") && i + 2 < request.count()) {
                client.authenticate(request.text(i + 2));
                i += 3;
            } else if (request.name(i).equals("setname") && i + 1 < request.count()) {
                name(client, request.text(i + 1));
                i += 2;
            } else {
                throw ErrorReply.error("Syntax error in HELLO option '" + request.text(i) + "'");
            }
        }
        if (!client.isKnown()) {
            throw new ErrorReply("NOAUTH HELLO must be called with the client already authenticated, otherwise the"
                    + " HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP"
                    + " protocol version at the same time");
        }
        client.protocol = (int) version;
        reply.out.protocol(client.protocol);
        greet(reply);
    }

    private static void greet(Reply reply) {
        reply.out.map(7);
        reply.out.text("server").text("redis");
        reply.out.text("version").text(KeyCommands.REDIS_VERSION);
        reply.out.text("proto").number(reply.client.protocol);
        reply.out.text("id").number(reply.client.number);
        reply.out.text("mode").text("standalone");
        reply.out.text("role").text("master");
        reply.out.text("modules").array(0);
    }

    // ---- CLIENT

    static void id(Reply reply) {
        reply.out.number(reply.client.number);
    }

    static void getName(Reply reply) {
        if (reply.client.name.isEmpty()) {
            reply.out.none();
        } else {
            reply.out.text(reply.client.name);
        }
    }

    static void setName(Reply reply) {
        name(reply.client, reply.request.text(2));
        reply.out.word("OK");
    }

    private static void name(Client client, String name) {
        if (!name.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw ErrorReply.error("Client names cannot contain spaces, newlines or special characters.");
        }
        client.name = name;
    }

    /** {@code CLIENT SETINFO attribute value}: name and version of the client's library. */
    static void setInfo(Reply reply) {
        String attribute = reply.request.name(2);
        if (!attribute.equals("lib-name") && !attribute.equals("lib-ver")) {
            throw ErrorReply.error("Unrecognized option '" + reply.request.text(2) + "'");
        }
        reply.out.word("OK");
    }
}
