// What the page says in Korean.

export const korean = {
  title: "실시간 배달 현황", skip: "숫자로 건너뛰기", menu: "설정", language: "언어", theme: "테마",
  auto: "시스템 설정", light: "밝게", dark: "어둡게", close: "닫기",
  narrow: "표시할 배달", any_region: "전체 지역", any_service: "전체 배달사", any_store_id: "전체 매장",
  without_region: "지역 없음", without_service: "배달사 없음", without_store_id: "매장 없음", none: "없음",
  any_label: "전체 {label}", without_label: "{label} 없음", find_label: "{label} 찾기",
  token: "API 토큰", useToken: "이 탭에서 사용", needToken: "이 서비스는 토큰이 필요합니다.", wrongToken: "토큰이 올바르지 않거나 만료되었습니다.",
  signedInAs: "{name} 계정으로 로그인됨", signIn: "로그인 (새 탭)", needSignIn: "이 서비스는 로그인이 필요합니다.", noAccess: "이 계정에는 보드 접근 권한이 없습니다.",
  signInExpired: "로그인이 만료되었습니다. 로그인한 뒤 이 탭으로 돌아오세요. 입력한 내용은 유지됩니다.", signInToSave: "저장되지 않았습니다. 다시 로그인한 뒤 변경을 반복하세요.",
  countsOnly: "이 레플리카는 counts 역할입니다. 정체된 배달, 약속 시간, 목록, 기준 시간은 api 역할 레플리카의 보드에서 확인하세요.",
  needsAPI: "api 역할의 레플리카가 필요함",
  notSignedIn: "로그인되지 않음", noIssuer: "로그인을 확인할 수 없음",

  live: "진행 중", stuck: "정체", flow: "분당 이벤트", flowOfAll: "전체 분당 이벤트", byStatus: "상태별 진행 중", closed: "종료", closedSince: "{time} 이후 종료",
  moved: "{age} 동안 {change}", trend: "추이와 변화: 최근 {age}", stuckHere: "정체 {n}",
  lastWeek: "지난주 {day} 같은 시각: {n}", atTime: "{time}: {n}, 지난주 {day} {then}",
  worst: "최대 {age} 초과", noneStuck: "기준 초과 없음", noLimits: "기준이 설정된 상태 없음",

  closedToday: "오늘 종료", unsuccessful: "미완료 {share}", closedNotCombined: "필터가 하나일 때만 집계됩니다. 결과를 선택하면 목록이 표시됩니다.",
  closedList: "종료된 배달", newestFirst: "최근 종료 순", closedAt: "종료 시각", closedAtTime: "{time} 종료",
  yesterday: "어제: {n}", yesterdayUntil: "어제 {time}까지: {n}", closedBetween: "{from}~{to}: {n}", recordedWithWarning: "{text} (부정확할 수 있음)",

  overdue: "지연", at_risk: "지연 위험", promisesTitle: "약속 시각",
  onTimeToday: "오늘 정시율 {rate}\n약속이 있던 배달 {coverage}", onTimeSince: "{time} 이후 정시율 {rate}\n약속이 있던 배달 {coverage}",
  overdueList: "지연된 배달", at_riskList: "지연 위험 배달", none_overdue: "약속 시각을 넘긴 배달이 없습니다.", none_at_risk: "약속 시각이 임박한 배달이 없습니다.",
  promised: "약속 시각", firstPromised: "최초 약속", promiseState: "약속 준수", startsAt: "예약 시작", startsAtTime: "{time} 시작", dueTime: "약속 {time}",
  promise_overdue: "지연", promise_at_risk: "지연 위험", promise_on_time: "정시", promise_late: "지연 완료",

  overview: "현황 비교", groupBy: "그룹 기준", columnsShow: "상태 열", view_live: "진행 중", view_stuck: "정체", view_time: "현재까지 대기", stuckShare: "정체 비율", total: "합계",
  timeLegend: "진행 중인 배달이 현재 상태에 머문 시간: 중앙값 / 90백분위수",
  timeWithLastWeek: "진행 중인 배달이 현재 상태에 머문 시간: 중앙값 / 90백분위수, 회색은 지난주",
  fewLive: "진행 중인 배달이 {n}건인 것으로 보고 순위를 매깁니다",
  find_region: "지역 찾기", find_service: "배달사 찾기", find_store_id: "매장 찾기", noSuchValue: "“{search}” 검색 결과에 진행 중인 배달이 없습니다.",
  tooManyValues: "값의 종류가 너무 많아 이 항목에 ID가 들어 있는 것으로 보입니다. 수치는 정확합니다. 플랫폼 팀에 알려 주세요.",
  someOf: "{total}개 중 {n}개", showMore: "더 보기", showFewer: "접기",

  stuckList: "정체된 배달", liveList: "진행 중인 배달", foundIDs: "“{find}” 검색 결과",
  worstFirst: "기준을 많이 넘긴 순", newlyStuckFirst: "최근 정체된 순", newlyOverdueFirst: "최근 지연된 순",
  earliestFirst: "약속 시각이 이른 순", otherOrder: "정렬 바꾸기",
  longestFirst: "상태에 오래 머문 순", firstOf: "{total}건 중 처음 {n}건입니다. CSV 파일에는 모두 들어 있습니다.",
  which: "표시할 배달", onlyStuck: "정체", allLive: "전체", whose: "담당자별 배달", nobodys: "담당 없음", mine: "내 담당",
  nobodyStuck: "기준보다 오래 머문 배달이 없습니다.", nobodyHere: "해당하는 배달이 없습니다.", nothingMine: "내가 맡은 배달이 없습니다.",
  nothingFound: "배달 ID나 주문 ID에 이 문자가 들어 있는 배달이 없습니다. 종료된 배달은 {window} 동안 찾을 수 있습니다.",
  notFoundHere: "필터({filters})가 적용되어 있으며, 이 범위에는 검색 결과가 없습니다.", everywhere: "전체에서 찾기", foundClosed: "{id} 배달은 종료되었으며 현재 필터에 해당하지 않습니다.",
  unknownValue: "{dimension} “{value}”: 이 값을 가진 배달이 없습니다. 철자를 확인하세요.",
  notAsked: "조회할 수 없습니다: {why}.", csv: "CSV", csvRead: "{n}건 읽음 – 중지",

  delivery: "배달", status: "상태", inStatus: "경과", limit: "기준", order: "주문", region: "지역", service: "배달사", store_id: "매장", takenBy: "담당",
  since: "시작", minutesInStatus: "경과(분)", limitInMinutes: "기준(분)", takenByColumn: "담당", snoozedUntil: "보류 기한", timeZone: "시간대",
  lastEventAt: "마지막 이벤트", silent: "무소식", openedAt: "접수 시각", minutesOpen: "소요(분)", byHand: "수동 종료", yes: "예",
  silentFor: "{age}째 무소식", silentOver: "{age}째 이벤트 없음, 기준 {limit}", stuckFrom: "정체 시점", ownPage: "{host}에서 열기",
  partialStays: "일부 상태 변경은 보관되지 않아 표시되지 않습니다.",
  isFor: "{status}, {age} 경과", isForOf: "{status}, {age} 경과, 기준 {limit}", soFar: "{age}째",
  notFound: "이 ID의 배달은 진행 중이 아니며 최근 {window} 안에 종료되지도 않았습니다.",

  you: "나", takenByNobody: "담당자가 없습니다.", youHave: "{time}부터 내가 담당", hasIt: "{time}부터 {by} 담당", aloneUntil: "{time}까지 보류",
  note: "메모", alone: "보류 기한", untilNextStatus: "다음 상태까지",
  take: "내가 맡기", save: "저장", takeOver: "{by}에게서 넘겨받기", giveBack: "담당 해제",
  alreadyTaken: "저장되지 않았습니다. {time}부터 {by} 담당입니다.", notSaved: "저장되지 않았습니다: {why}.", maybeSaved: "응답이 없습니다. 다음에 표시되는 내용이 저장된 내용입니다.", needName: "저장되지 않았습니다. 이름이 필요합니다.",
  whoAreYou: "이름", whoWhy: "맡은 배달 옆에 표시되어 다른 담당자도 볼 수 있습니다. 이 브라우저에 저장됩니다.", whoUse: "사용", myName: "내 이름",

  limits: "기준", limitsTitle: "기준", whichRule: "규칙", limitsWhy: "변경하면 모두에게 바로 적용됩니다. 대상을 지정한 설정이 전체 설정보다 우선합니다.",
  "stuck-after": "상태 경과", "silent-after": "무소식", "at-risk-within": "지연 위험", "working-days": "영업일",
  "why-stuck-after": "한 상태에 이 시간보다 오래 머물면 정체입니다.", "why-silent-after": "이 시간 동안 이벤트가 없어도 정체입니다.",
  "why-at-risk-within": "약속 시각까지 남은 시간이 이 시간 이하이면 지연 위험입니다.", "why-working-days": "상태 경과와 무소식 기준은 영업일만 셉니다.",
  workingDays: "요일", holidays: "휴일", holidaysHint: "2026-12-25\n2027-02-06~2027-02-09", holidayCount: { other: "휴일 {n}일" },
  noCalendars: "영업일이 설정되지 않아 모든 날을 셉니다.", calendarSet: "영업일이 적용되었습니다.", calendarRemoved: "영업일이 삭제되었습니다.",
  limitOf: "대상", until: "기한", forEver: "계속", usual: "기본값", changedBy: "변경",
  allStatuses: "모든 상태", all: "전체", never: "없음", change: "변경", unset: "기본값으로", setLimit: "적용", limitSet: "기준이 적용되었습니다.", changes: "변경 이력", untilTime: "{time}까지",
  againFrom: "{time}부터 {until}", endNow: "지금 종료", endTogether: "임시 기준 {n}개 모두 지금 종료({of})", remove: "삭제", removed: "삭제됨", limitRemoved: "기준이 삭제되었습니다.",

  alarmAbove: "정체가 이 수를 넘으면 알림", alarmOff: "비우면 알림이 없습니다.", alarmSound: "이 페이지가 열려 있는 동안 소리로 알립니다.", alarmBoth: "이 페이지가 열려 있는 동안 소리와 알림으로 알립니다.",
  alarmSilent: "페이지를 한 번 클릭해야 브라우저가 소리를 냅니다.", alarmText: "정체된 배달이 {n}건으로 {above}건을 넘었습니다",

  closeByHand: "수동 종료", closeByHandWhy: "마지막 이벤트가 오지 않을 배달에 사용하세요. 집계는 바뀌지만 데이터베이스는 바뀌지 않습니다.",
  outcome: "결과", chooseOutcome: "선택…", closeReason: "사유", closeDelivery: "배달 종료",
  closedByHand: "{by} 님이 수동 종료: {reason}", corrected: "{by} 님이 정정: {reason}",

  wall: "벽면 보기", keys: "단축키", keysOn: "단축키 사용", keyNext: "다음 배달", keyPrevious: "이전 배달", keyInto: "열린 배달로 이동",
  keyTake: "맡기 또는 담당 해제", keyNote: "메모 쓰기", keyStuck: "정체된 배달", keyAll: "진행 중인 전체 배달", keyNobodys: "담당 없음", keyMine: "내 담당",
  keyFind: "배달 또는 주문 찾기", keyStatus: "상태 선택(타일 순서)", keyFilter: "필터 선택", keyLimits: "기준", keyCSV: "목록을 CSV로 저장", keyMenu: "설정",
  keyWall: "벽면 보기", keyEscape: "열린 것부터 차례로 닫기", findLabel: "배달 또는 주문 찾기",

  exactUpTo: "정확한 위치:", answeredBy: "응답: {replica}", api: "API 설명", notAllCounted: "거부된 이벤트가 이 숫자에 빠져 있습니다",
  mayBeWrong: "이 숫자는 정확하지 않을 수 있습니다",
  waiting: "아직 숫자 없음", current: "최신", notCurrent: "최신 아님", atMost: "{age} 이내", old: "{time} 기준 숫자, {age} 전",
  lastEvent: "마지막 이벤트 {time}", noEvents: "이벤트 없음", rejected: { other: "거부된 이벤트 {n}건" }, behind: { other: "{n}건 밀림" },
  noConnection: "연결 없음", noAnswer: "응답 없음", recovering: "서비스 준비 중", noToken: "유효한 토큰 없음", unproved: "최신 여부가 확인되지 않음",
};

/** refusals say what a field takes that was refused. The service says it in English. */
export const refusals = {
  after: "기준은 40분, 1시간 30분, 없음처럼 입력하세요", until: "기한은 22:00, 2시간, 2026-12-31 22:00처럼 앞으로의 시각으로 입력하세요",
  note: "메모는 500자까지 쓸 수 있습니다", by: "이름은 1자에서 64자까지입니다",
  days: "요일을 하나 이상 선택하세요", zone: "시간대는 Asia/Seoul처럼 입력하세요",
  holidays: "휴일은 한 줄에 하나씩 2026-12-25 또는 2027-02-06~2027-02-09처럼 1,000일까지 입력하세요",
};

/** causes summarize a warning by its type. The service's English detail, with the records and commands, follows them. */
export const causes = {
  events_skipped: "읽지 않고 건너뛴 이벤트가 있습니다.", events_lost: "유실된 이벤트가 있을 수 있습니다.",
  events_misplaced: "키 또는 파티션이 잘못된 이벤트가 거부되었습니다.", stream_time_ahead: "미래 시각의 이벤트가 들어왔습니다.",
  unknown_statuses: "프로파일에 없는 상태의 배달이 많습니다.", source_unavailable: "소스 토픽을 읽지 못하고 있습니다.",
  source_unverified: "권한이 없어 소스 토픽의 최신 여부를 확인할 수 없습니다.", input_repartitioned: "입력 토픽에 파티션이 추가되어 집계가 멈췄습니다.",
  events_ignored: "토픽의 모든 레코드가 무시되고 있습니다. 프로파일의 only와 except를 확인하세요.",
  event_time_shifted: "이벤트 시각이 레코드 시각과 일정한 시차만큼 다릅니다. 프로파일의 zone을 확인하세요.",
  profile_changed: "프로파일이나 설정이 바뀌었지만 이전 이벤트에는 아직 반영되지 않았습니다. deliverystat reread를 실행하세요.",
  settings_differ: "레플리카마다 설정이 다릅니다. 배포가 끝나면 해소됩니다.",
  closed_inexact: "배포가 끝날 때까지 종료 건수가 실제보다 많을 수 있습니다.",
};

/** remedies say what to do about rejected events, by reason. The server says it in English. */
export const remedies = {
  unreadable: "값의 형식을 알 수 없습니다. --events-format으로 형식을, --profile로 필드 위치를 지정하세요.",
  wrong_type: "필드가 예상한 위치에 없습니다. --profile로 필드 위치를 지정하세요.",
  missing_field: "필드가 예상한 위치에 없습니다. --profile로 필드 위치를 지정하세요.",
  invalid_id: "배달 ID를 사용할 수 없습니다. --profile로 다른 필드를 지정하세요.",
  invalid_time: "시각을 읽을 수 없습니다. --profile로 다른 필드나, 시간대가 없는 시각의 시간대를 지정하세요.",
  attribute_too_long: "속성 값이 너무 깁니다. --profile로 다른 필드를 지정하세요.",
  key_mismatch: "레코드 키가 배달 ID가 아닙니다. 이 토픽을 --sources로 읽으세요.",
  unknown_schema: "스키마 레지스트리에 없는 스키마입니다. --schema-registry-url이 프로듀서의 레지스트리인지 확인하세요.",
  no_sequence: "순번이 없습니다. --profile로 필드를 지정하거나 --order-by=event-time을 사용하세요.",
  wrong_partition: "키가 --key-partitioner가 정하는 파티션에 없습니다. 프로듀서의 방식을 지정하거나 이 토픽을 --sources로 읽으세요.",
  future: "이벤트 시각이 레코드가 들어온 시각보다 앞섭니다. 프로듀서의 시계를 맞추거나 --max-future를 늘리세요.",
  late: "테이블이 더 이상 기억하지 못하는 시점의 이벤트입니다. 최신 내보내기 파일로 reconcile --apply를 실행하세요.",
};
