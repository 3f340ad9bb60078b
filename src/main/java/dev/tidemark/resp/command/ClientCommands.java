package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Client;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;

/** The commands about the connection itself. */
final class ClientCommands {
    private ClientCommands() {}

    static void ping(Reply answer) {
        if (answer.request.count() > 2) {
            throw Command.wrongNumber("ping");
        }
        if (answer.request.count() == 1) {
            answer.out.word("PONG");
        } else {
            answer.out.bytes(answer.request.word(1));
        }
    }

    static void echo(Reply answer) {
        answer.out.bytes(answer.request.word(1));
    }

    static void quit(Reply answer) {
        answer.isLast = true;
        answer.out.word("OK");
    }

    static void reset(Reply answer) {
        answer.client.reset();
        answer.out.word("RESET");
    }

    static void select(Reply answer) {
        if (answer.request.number(1) != 0) {
            throw ErrorReply.error("DB index is out of range: Tidemark has only database 0");
        }
        answer.out.word("OK");
    }

    /** {@code AUTH [user] token}. The user's name is ignored, because a token is enough. */
    static void authenticate(Reply answer) {
        Request request = answer.request;
        if (request.count() > 3) {
            throw ErrorReply.syntax();
        }
        answer.client.authenticate(request.text(request.count() - 1));
        answer.out.word("OK");
    }

    /** {@code HELLO [version [AUTH user token] [SETNAME name]]}. */
    static void hello(Reply answer) {
        Request request = answer.request;
        Client client = answer.client;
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
        answer.out.protocol(client.protocol);
        greet(answer);
    }

    private static void greet(Reply answer) {
        answer.out.map(7);
        answer.out.text("server").text("redis");
        answer.out.text("version").text(KeyCommands.REDIS_VERSION);
        answer.out.text("proto").number(answer.client.protocol);
        answer.out.text("id").number(answer.client.number);
        answer.out.text("mode").text("standalone");
        answer.out.text("role").text("master");
        answer.out.text("modules").array(0);
    }

    // ---- CLIENT

    static void id(Reply answer) {
        answer.out.number(answer.client.number);
    }

    static void getName(Reply answer) {
        if (answer.client.name.isEmpty()) {
            answer.out.none();
        } else {
            answer.out.text(answer.client.name);
        }
    }

    static void setName(Reply answer) {
        name(answer.client, answer.request.text(2));
        answer.out.word("OK");
    }

    private static void name(Client client, String name) {
        if (!name.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw ErrorReply.error("Client names cannot contain spaces, newlines or special characters.");
        }
        client.name = name;
    }

    /** {@code CLIENT SETINFO attribute value}: name and version of the client's library. */
    static void setInfo(Reply answer) {
        String attribute = answer.request.name(2);
        if (!attribute.equals("lib-name") && !attribute.equals("lib-ver")) {
            throw ErrorReply.error("Unrecognized option '" + answer.request.text(2) + "'");
        }
        answer.out.word("OK");
    }
}
