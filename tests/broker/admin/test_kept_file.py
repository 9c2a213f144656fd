# SPDX-License-Identifier: BSD-3-Clause
"""A start without the database erases no filters: it keeps the state file, and the log later says to move it back."""

import shutil

import pytest
from test_start_warnings import LOCATION, SAVES, SQLITE, STATE, Site
from test_state_place import follow, is_filtered, refusal, restart_as_advised, with_filter

KEPT = STATE + '.old'
DATABASES = {SAVES: 'mosquitto.db', SQLITE: 'mosquitto.sqlite3'}


def start_without_database(site, store):
    """Returns what the database was."""
    site.stop()
    database = (site.folder / DATABASES[store]).read_bytes()
    (site.folder / DATABASES[store]).unlink()
    site.start()
    return database


def return_and_follow_advice(site, store, database=None):
    site.stop()
    if database:
        site.write(DATABASES[store], database)
    if store == SAVES:
        refusal(site, LOCATION + store)  # it changes nothing
        advice = refusal(site)
    else:
        site.configure(LOCATION + store)
        site.new_log()
        site.start()
        advice = site.warning()
        site.stop()
    follow(advice)
    site.start()


@pytest.mark.parametrize('crashes', [False, True])
@pytest.mark.parametrize('store, once', [(SAVES, ''), (SAVES, SQLITE), (SQLITE, '')], ids=['off', 'trial', 'sqlite'])
def test_two_starts_with_another_configuration(store, once, crashes):
    site = with_filter(LOCATION + store)
    site.restart_with(LOCATION + once)
    assert f"kept in '{site.folder / KEPT}'" in site.new_log()
    site.add_client('other', 'u?.a>5').leave()
    site.restart(crashes)
    return_and_follow_advice(site, store)
    assert is_filtered(site) and site.warnings() == []


@pytest.mark.parametrize('text', ['t?.a>5', '$share/g/t?.a>5'])
@pytest.mark.parametrize('store', DATABASES, ids=DATABASES.values())
def test_the_database_returns_after_the_newest_client_has_subscribed_again(store, text):
    site = Site(LOCATION + store)
    site.add_client('reader', text).leave()
    site.add_client('newest', 'u?.a>5').leave()
    database = start_without_database(site, store)
    site.add_client('newest', 'u?.a>5').leave()
    site.restart()
    return_and_follow_advice(site, store, database)
    assert is_filtered(site) and site.warnings() == []


@pytest.mark.parametrize('expiry_s', [0, 3600])
def test_filters_that_were_never_saved_do_not_replace_the_kept_file(expiry_s):
    site = with_filter(LOCATION + SAVES)
    database = start_without_database(site, SAVES)
    site.add_client('other', 'u?.a>5', expiry_s=expiry_s)
    site.wait(2)
    site.restart(crashes=True)
    site.restart()
    return_and_follow_advice(site, SAVES, database)
    assert is_filtered(site)


@pytest.mark.parametrize('store', DATABASES, ids=DATABASES.values())
def test_the_filters_of_a_new_database_are_kept_in_their_turn(store):
    """The client comes back with a filter of the same length, so only its generation tells the files apart."""
    site = Site(LOCATION + store)
    site.add_client('reader', 't?.a<5').leave()
    start_without_database(site, store)
    site.add_client('reader', 't?.a>5').leave()
    return_and_follow_advice(site, store, start_without_database(site, store))
    assert is_filtered(site)


@pytest.mark.parametrize('has_leftover', [False, True])
def test_the_database_is_moved_before_the_configuration_is_edited(tmp_path, has_leftover):
    site = with_filter(LOCATION + SAVES)
    (tmp_path / 'mosquitto.db').write_bytes(start_without_database(site, SAVES))
    if has_leftover:
        (tmp_path / STATE).write_text('{"subscription-filter":4}\n')
    restart_as_advised(site, f'{SAVES}persistence_location {tmp_path}\n')
    assert is_filtered(site) and site.warnings() == []


def test_the_kept_file_is_named_if_the_new_one_is_deleted():
    site = with_filter(LOCATION + SAVES)
    site.restart_with(LOCATION)
    site.stop()
    (site.folder / STATE).unlink()
    follow(refusal(site, LOCATION + SAVES))
    site.start()
    assert is_filtered(site)


def test_a_backup_is_restored_beside_a_later_kept_file():
    site = with_filter(LOCATION + SAVES, 'other')
    site.add_client('reader', 't').leave()
    site.stop()
    backup = {name: (site.folder / name).read_bytes() for name in (STATE, DATABASES[SAVES])}
    site.start()
    site.add_client('reader', 't?.a>5').leave()
    start_without_database(site, SAVES)
    site.stop()
    for name, content in backup.items():
        site.write(name, content)
    site.start()
    assert len(site.got(site.add_client('reader'))) == 2 and site.warnings() == []


def test_a_database_that_was_deleted_on_purpose_stops_no_start(tmp_path):
    site = with_filter(LOCATION + SAVES)
    start_without_database(site, SAVES)
    site.add_client('reader', 't').leave()
    site.add_client('other', 'u?.a>5').leave()
    site.stop()
    shutil.copyfile((site.folder / KEPT).rename(tmp_path / KEPT), site.folder / KEPT)  # as a backup tool may do
    site.start()
    assert len(site.got(site.add_client('reader'))) == 2 and site.warnings() == []


def test_the_kept_file_is_private_and_not_a_link(tmp_path):
    """AppArmor's rule rwk allows no links."""
    site = with_filter(LOCATION + SAVES)
    site.stop()
    (site.folder / STATE).symlink_to(shutil.move(site.folder / STATE, tmp_path))
    (tmp_path / STATE).chmod(0o644)
    site.configure(LOCATION)
    site.start()
    status = (tmp_path / KEPT).lstat()
    assert (oct(status.st_mode), status.st_nlink) == ('0o100600', 1)
    return_and_follow_advice(site, SAVES)
    assert is_filtered(site)


def test_a_file_that_cannot_be_kept_is_an_error():
    site = with_filter(LOCATION + SAVES)
    (site.folder / KEPT).mkdir()
    site.restart_with(LOCATION)
    assert f"cannot be kept in '{site.folder / KEPT}': Is a directory" in site.warning()


def test_a_reload_can_switch_persistence_on_beside_an_old_database():
    site = with_filter(LOCATION + SAVES, 'earlier')
    site.restart_with(LOCATION)
    site.reload_with(LOCATION + SAVES)
    assert site.after_a_restart() == 'filtered'


def test_a_reload_that_opens_the_state_file_keeps_an_older_one():
    site = with_filter(SAVES)
    site.restart_with('')
    older, database = ((site.folder / name).read_bytes() for name in (STATE, DATABASES[SAVES]))
    site.add_client('newer', 't?.a<5').leave()
    site.reload_with(SAVES)
    assert (site.folder / KEPT).read_bytes() == older
    site.restart()
    assert site.got(site.add_client('newer')) == [b'{"a":1}']
    site.stop()
    site.write(DATABASES[SAVES], database)
    follow(refusal(site))
    site.start()
    assert is_filtered(site)
