// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Remembers the starts of other members, and detects copied and outdated directories.
///
/// A durable node keeps its identity over restarts. If its directory is copied, two processes can
/// have one identity and vote twice in one term. If the directory is replaced by an old copy, the
/// node has forgotten votes and entries that other members count on. So each member records the
/// starts of the others, and everything that the newest start has confirmed:
///
/// | a peer shows | the peer |
/// | --- | --- |
/// | the recorded starts | is the same process |
/// | more starts, the next of which found all that was confirmed | has restarted |
/// | more starts, the next of which found less | has an outdated directory |
/// | fewer starts, or other ones | has a copied directory |
///
/// Members send their records to each other. Records that contradict each other show that two
/// processes were accepted with one identity. The original keeps the identity if it has everything
/// that the copy has confirmed. Otherwise the identity is void, and both processes stop.
///
/// No quorum counts the entries of a listener. So members do not pass on which entries a listener
/// has confirmed. Otherwise the news for each write would grow with the square of the members.
///
/// A copy is detected only if a reachable member knows more of the node than the copy does.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/wire/codec.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The error of a process that has an identity which another process uses.
[[nodiscard]] inline failure copied_directory_of(member_id who) {
  return {errc::directory_copied,
          formatted("another process uses or has used the identity of node {} with a copy of its "
                    "directory. The next start in this directory enters under a new id",
                    who.value)};
}

/// The error of a process that lacks what its earlier starts have confirmed.
[[nodiscard]] inline failure outdated_directory_of(member_id who) {
  return {errc::directory_outdated, formatted("the directory of node {} is an old copy: it lacks "
                                              "votes or entries that the node has confirmed",
                                              who.value)};
}

/// The records of one node. Not thread-safe: part of a switchboard.
class peer_register {
public:
  /// Time between two `peer_news` to the same peer.
  static constexpr interval news_interval = std::chrono::milliseconds{100};
  /// Maximum number of records in one `peer_news`.
  static constexpr std::size_t news_max = 32;
  /// Time between two reports of what other members have confirmed.
  static constexpr interval others_interval = std::chrono::milliseconds{500};
  /// Number of starts of each node in a `peer_news`.
  static constexpr std::size_t listed_in_news = 4;
  static constexpr interval save_interval = std::chrono::seconds{5};
  /// Time after which the record of a node outside the roster is dropped.
  static constexpr interval unneeded_max = std::chrono::minutes{1};

  /// `saved` is the result of an earlier `save`, or empty.
  peer_register(member_id self, start_report own, const bytes& saved = {})
      : self_{self}, own_{std::move(own)} {
    std::vector<peer_record> all;
    if (!saved.empty() && wire::decode_into(saved.view(), "peers", all))
      for (const auto& one : all)
        if (one.who != self_)
          known_.try_emplace(one.who, entry{one, ++changes_});
    saved_ = changes_;
  }

  [[nodiscard]] const start_report& own() const { return own_; }

  /// Fails with `directory_copied` or `directory_outdated` if the node `who` must not take part.
  [[nodiscard]] expected<void> check(member_id who, const start_list& shown) const {
    const auto found = known_.find(who);
    if (found == known_.end())
      return {};
    if (found->second.is_outlived(shown))
      return std::unexpected<failure>{copied_directory_of(who)};
    return judge(found->second.what, shown);
  }

  /// Returns the force with which `check` refuses these starts.
  [[nodiscard]] refusal_force force_against(member_id who, const start_list& shown) const {
    const auto& known = known_.at(who);
    return known.is_outlived(shown) ? refusal_force::verdict : force_of(known.what, shown);
  }

  /// Returns the force with which a record refuses these starts. A node that has accepted a copy
  /// refuses the original, and may be a copy itself. So it can only object to an original.
  [[nodiscard]] static refusal_force force_of(const peer_record& known, const start_list& shown) {
    const auto how = compare(known.starts, shown);
    const bool is_original
        = how == lineage::same || (how != lineage::continued && precedes(shown, known.starts));
    return is_original ? refusal_force::objection : refusal_force::verdict;
  }

  /// Records the starts and the address of a node that passed `check`.
  void accept(member_id who, const start_report& shown) {
    if (shown.starts.count() == 0)
      return;
    auto& known = record(who);
    if (known.what.starts.count() >= shown.starts.count() && known.what.address == shown.address)
      return;
    if (known.what.starts.count() < shown.starts.count())
      known.what.starts = shown.starts;
    known.what.address = shown.address;
    restarted(known);
  }

  /// Records what the newest start of `who` has confirmed, as that node reports.
  void confirm(member_id who, const confirmed_state& what) {
    const auto found = known_.find(who);
    if (found == known_.end())
      return;
    const auto most = both(found->second.what.confirmed, what);
    if (most == found->second.what.confirmed)
      return;
    const auto before = std::exchange(found->second.what.confirmed, most);
    if (found->second.is_listener && before.vote == most.vote)
      ++changes_; // is saved, but not passed on
    else
      touch(found->second);
  }

  /// Takes a record of another member. Call `outlive` first if a process with an older start still
  /// answers.
  void learn(const peer_record& told) {
    if (told.who == self_)
      return;
    auto& known = record(told.who);
    const auto how = compare(known.what.starts, told.starts);
    if (const auto* original = original_of(known, told)) {
      const bool is_told = original == &told;
      if (!covers(*original, is_told ? known.what : told))
        declare_void(told.who);
      if (is_told)
        replace(known, told, told.confirmed);
    } else if (how == lineage::continued) {
      replace(known, told, both(known.what.confirmed, told.confirmed));
    } else {
      confirm(told.who, told.confirmed);
    }
    if (told.is_void)
      declare_void(told.who);
  }

  /// The recorded process has answered although `rival` has a later start. The rival is refused
  /// from now on, unless it has confirmed something that the recorded process lacks.
  void outlive(const peer_record& rival) {
    const auto& known = record(rival.who).what;
    if (const auto* start = first_own(rival.starts, known.starts); start && covers(known, rival))
      learn(outlived_start{rival.who, start->number});
  }

  /// Refuses a start from now on. Only the latest outlived start of each node is kept.
  void learn(const outlived_start& told) {
    const auto found = known_.find(told.who);
    if (found == known_.end() || told.number <= found->second.outlived)
      return;
    found->second.outlived = told.number;
    restarted(found->second);
  }

  /// Returns the outlived starts of the nodes in `news`.
  [[nodiscard]] std::vector<outlived_start> outlived_in(const peer_news& news) const {
    std::vector<outlived_start> all;
    for (const auto& one : news.others)
      if (const auto number = known_.at(one.who).outlived; number != 0)
        all.push_back({one.who, number});
    return all;
  }

  /// Refuses the identity `who` from now on, because two processes were accepted with it.
  void declare_void(member_id who) {
    auto& known = record(who);
    if (!std::exchange(known.what.is_void, true))
      restarted(known);
  }

  [[nodiscard]] bool is_void(member_id who) const {
    const auto* known = find(who);
    return known && known->is_void;
  }

  /// Checks the record that another member has of this node. Fails if it refuses this node.
  [[nodiscard]] expected<void> check_own(const peer_record& told) const {
    UNDERSTUDY_ASSERT(told.who == self_, "this is the record of the node itself");
    return judge(told, own_.starts);
  }

  /// Records what this node itself has confirmed. `led_from` is the first entry of its term if the
  /// node leads, and 0 otherwise.
  void confirm_own(const confirmed_state& what, log_index led_from) {
    confirmed_ = what;
    led_from_ = led_from;
  }

  /// Records what the node `from` confirms with a message.
  void note(member_id from, const peer_message& what) {
    if (const auto* asked = what.as<request_vote>()) {
      if (asked->round == round::vote)
        confirm(from, {.vote = {asked->term, from}});
    } else if (const auto* vote = what.as<vote_reply>()) {
      if (vote->round == round::vote && vote->verdict == verdict::granted)
        confirm(from, {.vote = {vote->asked, self_}});
    } else if (const auto* entries = what.as<append_entries>()) {
      confirm(from, {.vote = {entries->term, from}});
    } else if (const auto* stored = what.as<append_reply>()) {
      if (stored->accepted && stored->term == confirmed_.vote.term && led_from_ != log_index{}
          && stored->match >= led_from_)
        confirm(from, {.vote = {stored->term, {}}, .last = stored->match});
    }
  }

  /// Tracks the news that this node has sent to one peer.
  struct reader {
    instant next = {};         ///< earliest time of the next news
    instant next_others = {};  ///< earliest time to report other members' confirmations
    std::uint64_t changes = 0; ///< the value of `changes_` up to which it has all records
    std::optional<std::uint64_t> restarts = {}; ///< `restarts_` when it last had all records
    confirmed_state confirmed = {};             ///< by this node
  };

  /// Returns what has changed since the last call for a peer; none if it is too early, or if
  /// nothing has changed. The rest of many changes follows later. With `only_starts`, news is due
  /// only after a start.
  [[nodiscard]] std::optional<peer_news> news_for(reader& by, instant now,
                                                  bool only_starts = false) const {
    if (only_starts && (by.restarts == restarts_ || by.changes == changes_))
      return std::nullopt;
    const bool others
        = by.changes != changes_ && (by.restarts != restarts_ || now >= by.next_others);
    if (now < by.next || (!others && by.confirmed == confirmed_))
      return std::nullopt;
    peer_news news{.confirmed = confirmed_};
    if (others)
      news.others = take_changes(by, now);
    by.next = now + news_interval;
    by.confirmed = confirmed_;
    return news;
  }

  /// Returns the address of the newest start of `who`; empty if it is not known.
  [[nodiscard]] std::string address_of(member_id who) const {
    const auto* known = find(who);
    return known ? known->address : std::string{};
  }

  /// Stops passing on the records of nodes that `is_needed` does not name. Forgets them after
  /// `unneeded_max`, because the roster of this node may lag.
  template <class IsNeeded> void keep_only(IsNeeded is_needed, instant now) {
    for (auto& [who, one] : known_)
      if (!is_needed(who))
        one.expires = one.expires.value_or(now + unneeded_max);
      else if (std::exchange(one.expires, std::nullopt))
        restarted(one);
    changes_ += std::erase_if(
        known_, [&](const auto& one) { return one.second.expires && now >= *one.second.expires; });
  }

  /// Records which members are listeners.
  template <class IsListener> void mark_listeners(IsListener is_listener) {
    for (auto& [who, one] : known_)
      if (std::exchange(one.is_listener, is_listener(who)) && !one.is_listener)
        touch(one);
  }

  /// Returns all records if they have to be stored now; none otherwise. A new start is stored at
  /// once, and what the starts confirm every few seconds.
  [[nodiscard]] std::optional<bytes> take_unsaved(instant now) {
    if (saved_ == changes_ || (!is_urgent_ && now < next_save_))
      return std::nullopt;
    is_urgent_ = false;
    saved_ = changes_;
    next_save_ = now + save_interval;
    return save();
  }

  [[nodiscard]] bytes save() const {
    std::vector<peer_record> all;
    for (const auto& [who, one] : known_)
      all.push_back(one.what);
    return wire::encode(all);
  }

private:
  struct entry {
    peer_record what = {};
    std::uint64_t changed = 0;           ///< the value of `changes_` after the last change
    std::optional<instant> expires = {}; ///< none: the record is needed
    std::uint64_t outlived = 0;          ///< see `outlived_start`; 0: none
    bool is_listener = false;

    [[nodiscard]] bool is_outlived(const start_list& starts) const {
      return outlived != 0 && starts.lists(outlived);
    }
  };

  /// Returns the record of the original if two records contradict each other; null otherwise.
  [[nodiscard]] static const peer_record* original_of(const entry& own, const peer_record& told) {
    const auto& known = own.what;
    if (const bool is_copy = own.is_outlived(told.starts); is_copy != own.is_outlived(known.starts))
      return is_copy ? &known : &told;
    if (compare(known.starts, told.starts) == lineage::other)
      return precedes(told.starts, known.starts) ? &told : &known;
    if (!has_kept(known.starts, known.confirmed, told.starts))
      return &known;
    return has_kept(told.starts, told.confirmed, known.starts) ? nullptr : &told;
  }

  /// Returns true if the original has everything that its copy has confirmed. An entry of a newer
  /// term follows all committed ones (§5.4.3). A copy that has campaigned may have led, and then
  /// has entries of its own at any index.
  [[nodiscard]] static bool covers(const peer_record& original, const peer_record& copy) {
    const auto* start = first_own(copy.starts, original.starts);
    if (start && includes(start->found, copy.confirmed))
      return true;
    return copy.confirmed.vote.vote != copy.who && original.confirmed.last != log_index{}
           && includes(original.confirmed, copy.confirmed);
  }

  void replace(entry& known, const peer_record& told, confirmed_state confirmed) {
    known.what = {told.who, told.starts, confirmed, told.address, known.what.is_void};
    restarted(known);
  }

  /// An old copy is reported as outdated even if the identity is void.
  [[nodiscard]] static expected<void> judge(const peer_record& known, const start_list& shown) {
    const auto how = compare(known.starts, shown);
    if (how == lineage::other || how == lineage::past)
      return std::unexpected<failure>{copied_directory_of(known.who)};
    if (!has_kept(known.starts, known.confirmed, shown))
      return std::unexpected<failure>{outdated_directory_of(known.who)};
    if (known.is_void)
      return std::unexpected<failure>{copied_directory_of(known.who)};
    return {};
  }

  [[nodiscard]] const peer_record* find(member_id who) const {
    const auto found = known_.find(who);
    return found == known_.end() ? nullptr : &found->second.what;
  }

  entry& record(member_id who) {
    return known_.try_emplace(who, entry{.what = {.who = who}}).first->second;
  }

  void touch(entry& one) { one.changed = ++changes_; }
  void restarted(entry& one) {
    touch(one);
    ++restarts_;
    is_urgent_ = true;
  }

  [[nodiscard]] std::vector<peer_record> take_changes(reader& by, instant now) const {
    std::map<std::uint64_t, const peer_record*> changed;
    for (const auto& [id, one] : known_)
      if (one.changed > by.changes && !one.expires)
        changed.emplace(one.changed, &one.what);
    std::vector<peer_record> some;
    for (const auto& [when, what] : changed) {
      some.push_back(*what);
      some.back().starts.shorten(listed_in_news);
      by.changes = when;
      if (some.size() == news_max)
        return some;
    }
    by.changes = changes_;
    by.restarts = restarts_;
    by.next_others = now + others_interval;
    return some;
  }

  member_id self_;
  start_report own_;
  std::map<member_id, entry> known_;
  confirmed_state confirmed_ = {}; ///< by this node
  log_index led_from_ = {};
  std::uint64_t changes_ = 0;
  std::uint64_t restarts_ = 0; ///< changes of more than `peer_record::confirmed`
  std::uint64_t saved_ = 0;
  instant next_save_ = {};
  bool is_urgent_ = false;
};

} // namespace understudy::protocol
