// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Identifies both peers of a connection, and authenticates them if configured.
///
/// Both peers send a hello at once. If they have the cluster's key, the opener of the connection
/// proves it first. Each peer then sends the name of its service:
///
/// \code
/// opener    hello ──►            ◄── hello            acceptor
///           proof, service ──►   the key is right
///                                ◄── proof, service
/// \endcode
///
/// Two nodes then send a `start_report` and wait for a verdict on it. The driver
/// makes the verdict, because it knows the earlier starts of the peer (peer_register.hpp).
///
/// A proof is HMAC-SHA256(key, sender's side, sender's hello, receiver's hello). Both hellos
/// contain a fresh nonce, so a proof is valid on only one connection. A proof includes the side, so
/// it cannot be reflected to its sender. The acceptor sends its proof only after it has verified
/// the opener's. So an opener without the key gets no data for guessing keys offline.
///
/// An acceptor with a second key continues with the key that the opener has proved.
///
/// With TLS, a node's certificate must contain the name in its hello, or the cluster name (SEC4,
/// T8).
///
/// An acceptor with a key sends its service only to a peer that has proved the key.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/security/certificate_names.hpp>
#include <understudy/detail/base/security/nonce.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/options/cluster_key.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::protocol {

namespace detail {

/// Returns the proof of the side `of`, whose hello is `own`.
[[nodiscard]] inline expected<security::mac> proof_of(const security::cluster_key& key,
                                                      security::side of, const bytes& own,
                                                      const bytes& others) {
  const std::string_view label
      = of == security::side::opener ? "understudy opener" : "understudy acceptor";
  return key.sign({std::as_bytes(std::span{label}), own.view(), others.view()});
}

/// Fails with `undecodable` for another kind of frame, and for a name that is too long or unsafe to
/// log.
[[nodiscard]] inline expected<service_report> decode_service(const frame& from,
                                                             std::uint32_t version) {
  service_report read;
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
  if (from.kind != frame_kind::service || !decode_body(from.body, version, read)
      || read.name.size() > service_name_bytes_max || std::ranges::any_of(read.name, is_control))
    return fail(errc::undecodable, "the peer has not sent the name of its service");
  return read;
}

[[nodiscard]] inline bool share_a_kind(const service_report& own, const service_report& theirs) {
  return own.kinds.empty() || theirs.kinds.empty()
         || std::ranges::find_first_of(own.kinds, theirs.kinds) != own.kinds.end();
}

/// Returns true if a certificate for `names` is valid for a node called `name`.
[[nodiscard]] inline bool is_certificate_of(const std::string& name,
                                            const std::vector<std::string>& names,
                                            const std::string& cluster_name) {
  return std::ranges::any_of(names, [&](const std::string& one) {
    return !one.empty()
           && (security::is_same_name(one, name) || security::is_same_name(one, cluster_name));
  });
}

} // namespace detail

/// One side of a connection's handshake. Not thread-safe.
class introduction {
public:
  /// Sets `own.keyed`. With a key, `own` needs a fresh nonce.
  introduction(hello own, security::side which, trust_options trust, start_report starts = {})
      : own_{std::move(own)}, side_{which}, trust_{std::move(trust)}, starts_{std::move(starts)} {
    own_.keyed = trust_.key.has_value();
    UNDERSTUDY_ASSERT(!own_.keyed || own_.nonce != security::nonce{},
                      "a connection with a key has a fresh nonce");
    own_frame_ = protocol::encode(own_);
  }

  /// Returns the hello frame, which must be sent immediately.
  [[nodiscard]] const frame& opening() const { return own_frame_; }

  /// Records the names in the peer's TLS certificate. Call this before the hello is read.
  void certified(std::vector<std::string> names) {
    UNDERSTUDY_ASSERT(!theirs_, "the certificate is known before the hello is read");
    certified_ = std::move(names);
  }

  /// Takes the peer's next frame. Returns the frames to send in reply.
  ///
  /// Fails as `decode_hello` and `agree` do, with `not_trusted` if the peer has not proved what its
  /// hello contains, and with `service_mismatch` if it runs another service. The connection has to
  /// end then, and the peer may receive the text.
  [[nodiscard]] expected<std::vector<frame>> received(const frame& what) {
    UNDERSTUDY_ASSERT(!is_complete(), "an introduction ends once the peer is identified");
    switch (awaits_) {
    case step::hello:
      return meet(what);
    case step::proof:
      return check_proof(what);
    case step::service:
      return check_service(what);
    case step::starts:
      return take_starts(what);
    default:
      return take_verdict(what);
    }
  }

  /// Returns the peer's starts while the driver has to decide on them; null otherwise.
  [[nodiscard]] const start_report* undecided() const {
    return their_starts_ && !is_accepted_ ? &*their_starts_ : nullptr;
  }

  /// Accepts the peer's starts. Returns the verdict to send.
  [[nodiscard]] frame accept() {
    UNDERSTUDY_ASSERT(undecided(), "the starts of a peer are accepted once");
    is_accepted_ = true;
    if (awaits_ == step::acceptance)
      awaits_ = step::nothing;
    return encode_verdict({});
  }

  /// Returns true if the peer is identified, and has passed all required checks.
  [[nodiscard]] bool is_complete() const { return awaits_ == step::nothing; }

  /// Returns true if the peer has proved that it has the cluster's key, if there is one.
  [[nodiscard]] bool has_proved() const { return awaits_ > step::proof; }

  /// Returns true if the peer's hello has arrived, even if the peer has not proved it yet.
  [[nodiscard]] bool has_met() const { return theirs_.has_value(); }

  /// Returns the peer's hello. Call this only if `has_met()`.
  [[nodiscard]] const hello& theirs() const {
    UNDERSTUDY_ASSERT(theirs_, "a hello is used only after it was received");
    return *theirs_;
  }

  /// Returns the protocol version of the connection; 0 until the peer is identified.
  [[nodiscard]] std::uint32_t version() const { return is_complete() ? version_ : 0; }

private:
  /// The frame that has to come next.
  enum class step : std::uint8_t { hello, proof, service, starts, verdict, acceptance, nothing };

  expected<std::vector<frame>> meet(const frame& first) {
    auto theirs = decode_hello(first);
    if (!theirs)
      return std::unexpected<failure>{std::move(theirs.error())};
    const auto version = agree(own_, *theirs, starts_.starts.count() > 0);
    if (!version)
      return std::unexpected<failure>{version.error()};
    if (auto good = check_certificate(*theirs); !good)
      return std::unexpected<failure>{std::move(good.error())};
    if (own_.keyed != theirs->keyed)
      return fail(
          errc::not_trusted,
          own_.keyed
              ? "the peer has no cluster key, but this process has one: give both the same key"
              : "the peer has a cluster key, but this process has none: give both the same key");
    version_ = *version;
    their_body_ = first.body;
    theirs_ = std::move(*theirs);
    awaits_ = own_.keyed ? step::proof : step::service;
    if (own_.keyed && side_ == security::side::acceptor)
      return std::vector<frame>{};
    return present();
  }

  [[nodiscard]] expected<void> check_certificate(const hello& theirs) const {
    if (!certified_) {
      if (trust_.require_certificate)
        return fail(errc::not_trusted, "the peer has not presented a certificate");
      return {};
    }
    if (theirs.role == peer_role::node
        && !detail::is_certificate_of(theirs.name, *certified_, trust_.cluster_name))
      return fail(errc::not_trusted,
                  certified_->empty()
                      ? "the peer's certificate contains no name: add the name of the node"
                      : "the peer's certificate is for " + certified_->front()
                            + ", not for the peer's own name");
    return {};
  }

  expected<std::vector<frame>> check_proof(const frame& what) {
    if (what.kind != frame_kind::proof)
      return fail(errc::not_trusted, "the peer has not proved that it has the cluster key");
    const auto right
        = detail::proof_of(*trust_.key, security::opposite(side_), their_body_, own_frame_.body);
    if (!right)
      return std::unexpected<failure>{right.error()};
    const bool is_right = security::is_same(*right, what.body.view());
    const auto is_proved = [&](const security::cluster_key& key) {
      const auto proof
          = detail::proof_of(key, security::opposite(side_), their_body_, own_frame_.body);
      return proof && security::is_same(*proof, what.body.view());
    };
    if (!is_right && !(trust_.second_key && is_proved(*trust_.second_key))
        && std::ranges::any_of(trust_.key->with_any_line_ends(), is_proved))
      return fail(errc::not_trusted,
                  "the cluster keys differ only in their line ends, such as CRLF and LF, but each "
                  "byte counts: copy the file unchanged");
    if (!is_right && trust_.second_key && side_ == security::side::acceptor) {
      trust_.key = std::exchange(trust_.second_key, std::nullopt);
      return check_proof(what);
    }
    if (!is_right)
      return fail(errc::not_trusted,
                  "the peer has a different cluster key: give both the same key");
    awaits_ = step::service;
    if (side_ == security::side::opener)
      return std::vector<frame>{};
    return present();
  }

  expected<std::vector<frame>> check_service(const frame& what) {
    const auto theirs = detail::decode_service(what, version_);
    if (!theirs)
      return std::unexpected<failure>{theirs.error()};
    if (!theirs->name.empty() && !trust_.service.empty() && theirs->name != trust_.service)
      return fail(errc::service_mismatch,
                  formatted("the peer belongs to the service '{}', and this process to '{}'",
                            theirs->name, trust_.service));
    if (!detail::share_a_kind(own_service(), *theirs))
      return fail(errc::service_mismatch,
                  "the peer belongs to another service, because it has none of the kinds of this "
                  "process, such as "
                      + trust_.kinds.front());
    awaits_ = compares_starts() ? step::starts : step::nothing;
    return std::vector<frame>{};
  }

  /// Leaves out the kinds if the frame would become too large.
  [[nodiscard]] service_report own_service() const {
    constexpr std::size_t kinds_max = 60;
    service_report own{trust_.service};
    if (compares_starts() && trust_.kinds.size() <= kinds_max)
      for (const auto& one : trust_.kinds)
        own.kinds.push_back(static_cast<std::uint32_t>(digest_of(bytes{one}.view())));
    return own;
  }

  [[nodiscard]] bool compares_starts() const {
    return own_.role == peer_role::node && theirs_->role == peer_role::node;
  }

  expected<std::vector<frame>> take_starts(const frame& what) {
    auto shown = decode_start_report(what);
    if (!shown)
      return std::unexpected<failure>{std::move(shown.error())};
    their_starts_ = std::move(*shown);
    awaits_ = step::verdict;
    return std::vector<frame>{};
  }

  expected<std::vector<frame>> take_verdict(const frame& what) {
    if (auto good = decode_verdict(what); !good)
      return std::unexpected<failure>{std::move(good.error())};
    if (awaits_ != step::verdict)
      return fail(errc::undecodable, "the peer has sent two verdicts");
    awaits_ = is_accepted_ ? step::nothing : step::acceptance;
    return std::vector<frame>{};
  }

  /// Returns this side's proof, service and starts, each only if the connection uses it.
  [[nodiscard]] expected<std::vector<frame>> present() const {
    std::vector<frame> all;
    if (own_.keyed) {
      const auto made = detail::proof_of(*trust_.key, side_, own_frame_.body, their_body_);
      if (!made)
        return std::unexpected<failure>{made.error()};
      all.push_back({frame_kind::proof, bytes{std::span<const std::byte>{*made}}});
    }
    all.push_back(encode(own_service(), version_));
    if (compares_starts())
      all.push_back(encode(starts_));
    return all;
  }

  hello own_;
  security::side side_;
  trust_options trust_;
  start_report starts_;
  frame own_frame_ = {};
  std::optional<std::vector<std::string>> certified_ = {};
  std::optional<hello> theirs_ = {};
  bytes their_body_ = {}; ///< the peer's hello as received, because proofs sign these bytes
  std::uint32_t version_ = 0;
  std::optional<start_report> their_starts_ = {};
  bool is_accepted_ = false;
  step awaits_ = step::hello;
};

} // namespace understudy::protocol
